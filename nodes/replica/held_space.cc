#include "nodes/replica/held_space.h"

#include <algorithm>
#include <span>
#include <utility>

#include "nodes/log/log_format.h"
#include "nodes/world/aside.h"
#include "nodes/world/exists.h"
#include "nodes/world/memory_budget.h"
#include "nodes/world/open_or_create.h"
#include "nodes/world/space.h"

namespace plumbline::replica {
namespace {

// File systems allocate blocks, and need some for themselves.
constexpr std::uint64_t kReleasedAtLeast = 64 << 10;
// Another program gets what a call leaves of the space that was released for it.
constexpr std::uint64_t kBlockBytes = 4 << 10;

bool is_reserve(std::string_view path) {
  return path.substr(path.rfind('/') + 1) == log::kReserveName;
}

// Shrinks a file, or the files of a folder, by up to `bytes`. Returns by how much.
std::uint64_t cut_tree(Yield& yield, Disk& disk, const std::string& path, std::uint64_t bytes) {
  if (const auto names = disk.list(yield, path)) {
    std::uint64_t cut = 0;
    for (auto name = names->begin(); name != names->end() && cut < bytes; ++name)
      cut += cut_tree(yield, disk, path + "/" + *name, bytes - cut);
    return cut;
  }
  const auto file = disk.open(yield, path, OpenMode::kWrite);
  const Result<std::uint64_t> size = file ? (*file)->size(yield) : file.error();
  if (!size) return 0;
  if (*size > bytes) return (*file)->truncate(yield, *size - bytes) ? bytes : 0;
  return disk.remove(yield, path) ? *size : 0;
}

// Takes up to this much of the free space. Does nothing after the folder was removed.
void hold_more(Yield& yield, Disk& disk, std::uint64_t bytes) {
  const auto file = open_or_create(yield, disk, HeldSpace::kDirectory + std::string("/free"));
  const Result<std::uint64_t> size = file ? (*file)->size(yield) : file.error();
  if (!size) return;
  static_cast<void>((*file)->allocate(yield, *size + std::min(bytes, disk.free_bytes(yield))));
}

}  // namespace

template <class Call>
auto HeldSpace::with_space(Yield& yield, std::uint64_t bytes, const Call& call) {
  auto done = call();
  while (holds_ && !done && done.error().code == Errc::kNoSpace &&
         cut_tree(yield, disk_, kDirectory, std::max(bytes, kBlockBytes)) != 0) {
    done = call();
  }
  return done;
}

class HeldSpace::GrowingFile final : public File {
 public:
  GrowingFile(HeldSpace& space, std::unique_ptr<File> file, bool is_reserve)
      : space_(space), file_(std::move(file)), is_reserve_(is_reserve) {}

  Result<std::size_t> read(Yield& yield, std::uint64_t offset, std::span<char> into) override {
    return file_->read(yield, offset, into);
  }
  bool read_cached(std::uint64_t offset, std::span<char> into) override {
    return file_->read_cached(offset, into);
  }
  Status write(Yield& yield, std::uint64_t offset, BytesView bytes) override {
    return space_.with_space(yield, bytes.size(),
                             [&] { return file_->write(yield, offset, bytes); });
  }
  Status sync(Yield& yield) override { return file_->sync(yield); }
  Status allocate(Yield& yield, std::uint64_t size) override {
    const Result<std::uint64_t> has = file_->size(yield);
    const std::uint64_t more = size - std::min(size, has ? *has : 0);
    // Another program may take what is released for a call. A reserve is not worth most of it.
    if (is_reserve_ &&
        more > space_.free_bytes(yield) - bytes_of_tree(yield, space_.disk_, kDirectory) / 2)
      return Errc::kNoSpace;
    return space_.with_space(yield, more, [&] { return file_->allocate(yield, size); });
  }
  Status truncate(Yield& yield, std::uint64_t size) override {
    return space_.with_space(yield, 0, [&] { return file_->truncate(yield, size); });
  }
  Result<std::uint64_t> size(Yield& yield) override { return file_->size(yield); }

 private:
  HeldSpace& space_;
  std::unique_ptr<File> file_;
  const bool is_reserve_;
};

std::shared_ptr<HeldSpace> HeldSpace::make(World& world) {
  return std::shared_ptr<HeldSpace>(new HeldSpace(world));
}

HeldSpace::HeldSpace(World& world)
    : disk_(world.disk),
      workers_(world.workers),
      world_{world.self,  world.incarnation, world.clock,
             world.tasks, world.transport,   world.streams,
             *this,       world.random,      *this,
             world.trace, memory_of(world),  world.connection_threads} {}

void HeldSpace::run(Yield& yield, UniqueFunction<void()> call) {
  workers_.run(yield, std::move(call));
}

void HeldSpace::post(const void* owner, UniqueFunction<void()> job) {
  struct Job {
    void operator()() { run(); }
    std::shared_ptr<HeldSpace> ports;  // ends last: the destructor of `run` may use them too
    UniqueFunction<void()> run;
  };
  workers_.post(owner, Job{shared_from_this(), std::move(job)});
}

bool HeldSpace::run_for_client(Yield& yield, ClientWork kind, const Cancellation& cancellation,
                               UniqueFunction<void()> call) {
  return workers_.run_for_client(yield, kind, cancellation, std::move(call));
}

void HeldSpace::resume(Yield& yield) {
  const Result<bool> exists = folder_exists(yield, disk_, kDirectory);
  holds_ = exists && *exists;
  if (holds_) bytes_max_ = bytes_of_tree(yield, disk_, kDirectory);
}

Status HeldSpace::take(Yield& yield, const std::vector<std::string>& names,
                       const std::string& prefix) {
  Status done = holds_ ? Status() : disk_.make_directory(yield, kDirectory);
  holds_ = holds_ || done;
  if (done) done = disk_.sync_directory(yield, "");
  for (const std::string& name : names) {
    if (done) done = sync_folders(yield, disk_, name);
    if (done) done = rename(yield, name, kDirectory + ("/" + prefix) + name);
    if (!done && done.error().code == Errc::kNoSpace)
      cut_tree(yield, disk_, name, kReleasedAtLeast);
  }
  bytes_max_ = bytes_of_tree(yield, disk_, kDirectory);
  if (done) done = disk_.sync_directory(yield, kDirectory);
  return done ? disk_.sync_directory(yield, "") : done;
}

void HeldSpace::take_free(Yield& yield, std::uint64_t bytes) {
  static_cast<void>(disk_.make_directory(yield, kDirectory));
  const std::uint64_t free = disk_.free_bytes(yield);
  hold_more(yield, disk_, std::min(bytes, free - std::min(free, kReleasedAtLeast)));
}

Status HeldSpace::release_all(Yield& yield) {
  return holds_ ? remove_tree(yield, disk_, kDirectory) : Status();
}

Result<std::unique_ptr<File>> HeldSpace::open(Yield& yield, std::string_view path, OpenMode mode) {
  auto file = with_space(yield, 0, [&] { return disk_.open(yield, path, mode); });
  if (!holds_ || !file || mode == OpenMode::kRead) return file;
  return std::unique_ptr<File>(
      std::make_unique<GrowingFile>(*this, std::move(*file), is_reserve(path)));
}

// The reserve may have come from the held space, and is released for the snapshot. Other files may
// still be open, or have a second name.
Status HeldSpace::remove(Yield& yield, std::string_view path) {
  if (holds_ && is_reserve(path) &&
      disk_.rename(yield, path, kDirectory + ("/" + std::string(log::kReserveName))))
    return disk_.sync_directory(yield, kDirectory);
  if (!holds_) return disk_.remove(yield, path);
  // An engine rewrites its files while it unpacks a snapshot, and needs their space again.
  const std::uint64_t bytes = bytes_of_tree(yield, disk_, std::string(path));
  Status removed = disk_.remove(yield, path);
  const std::uint64_t held = bytes_of_tree(yield, disk_, kDirectory);
  if (removed && held < bytes_max_) hold_more(yield, disk_, std::min(bytes, bytes_max_ - held));
  return removed;
}

Status HeldSpace::rename(Yield& yield, std::string_view from, std::string_view to) {
  return with_space(yield, 0, [&] { return disk_.rename(yield, from, to); });
}

Status HeldSpace::link(Yield& yield, std::string_view from, std::string_view to) {
  return with_space(yield, 0, [&] { return disk_.link(yield, from, to); });
}

Status HeldSpace::make_directory(Yield& yield, std::string_view path) {
  return with_space(yield, 0, [&] { return disk_.make_directory(yield, path); });
}

std::uint64_t HeldSpace::free_bytes(Yield& yield) {
  const std::uint64_t free = disk_.free_bytes(yield);
  return holds_ && free != UINT64_MAX ? free + bytes_of_tree(yield, disk_, kDirectory) : free;
}

}  // namespace plumbline::replica
