#include "real/asio/disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>
#include <utility>

#include "nodes/fiber/fiber.h"
#include "real/asio/posix_error.h"

namespace plumbline::real {
namespace {

constexpr mode_t kFileMode = 0640;
constexpr mode_t kDirectoryMode = 0750;

// The path as the kernel is given it, or nothing when a name in it could lead out of the root.
Result<std::string> confined(std::string_view path) {
  if (path.empty()) return std::string(".");
  std::string_view rest = path;
  for (;;) {
    const std::size_t slash = rest.find('/');
    const std::string_view name = rest.substr(0, slash);
    if (name.empty() || name == "." || name == ".." || name.find('\0') != name.npos) {
      return Error{Errc::kInvalid, "path \"" + std::string(path) + "\""};
    }
    if (slash == rest.npos) return std::string(path);
    rest.remove_prefix(slash + 1);
  }
}

int flags_of(OpenMode mode) {
  switch (mode) {
    case OpenMode::kRead: return O_RDONLY;
    case OpenMode::kWrite: return O_RDWR;
    case OpenMode::kCreate: return O_RDWR | O_CREAT | O_EXCL;
  }
  return O_RDONLY;
}

// The page cache takes a few bytes at once. A commit makes several such writes, and a change of
// threads for each would take longer than they do.
constexpr std::size_t kWrittenHereMax = 256u << 10;
constexpr std::size_t kPreparedBytes = 128u << 10;

class AsioFile : public File {
 public:
  AsioFile(std::shared_ptr<Descriptor> file, std::shared_ptr<DiskCalls> calls)
      : file_(std::move(file)), calls_(std::move(calls)) {}

  Result<std::size_t> read(Yield& yield, std::uint64_t offset, std::span<char> into) override {
    if (!calls_->alive()) return Errc::kCrashed;
    if (yield.can_suspend()) {
      calls_->give_way(yield);
      if (read_cached(offset, into)) return into.size();
    }
    return calls_->run(yield, [&] { return read_at(*file_, offset, into); });
  }
  bool read_cached(std::uint64_t offset, std::span<char> into) override {
    return calls_->alive() && read_from_cache(*file_, offset, into);
  }
  Status write(Yield& yield, std::uint64_t offset, BytesView bytes) override {
    if (is_log(yield)) unsynced_bytes_ += bytes.size();
    if (bytes.size() <= kWrittenHereMax) {
      if (!calls_->alive()) return Errc::kCrashed;
      if (is_log(yield) && bytes.size() < kPreparedBytes / 4) prepare_after(offset + bytes.size());
      return write_at(*file_, offset, bytes);
    }
    return calls_->run(yield, [&] { return write_at(*file_, offset, bytes); });
  }
  Status sync(Yield& yield) override {
    if (is_log(yield)) return calls_->sync_log(yield, file_, std::exchange(unsynced_bytes_, 0));
    return calls_->sync(
        yield, [file = file_, written = calls_->written()] { return written->sync(*file); });
  }
  Status allocate(Yield& yield, std::uint64_t size) override {
    is_allocated_ = true;
    return calls_->run(yield, [&] { return reserve(*file_, size); });
  }
  Status truncate(Yield& yield, std::uint64_t size) override {
    return calls_->run(yield, [&] { return set_size(*file_, size); });
  }
  Result<std::uint64_t> size(Yield&) override {
    if (!calls_->alive()) return Errc::kCrashed;
    return size_of(*file_);
  }

 private:
  // Logs allocate their space, and are then written by a task with many syncs.
  bool is_log(const Yield& yield) const { return yield.can_suspend() && is_allocated_; }

  void prepare_after(std::uint64_t end) {
    if (end + kPreparedBytes / 4 <= prepared_end_) return;
    prepared_end_ = write_zeros_ahead(*file_, std::max(end, prepared_end_), kPreparedBytes);
  }

  std::shared_ptr<Descriptor> file_;
  std::shared_ptr<DiskCalls> calls_;
  bool is_allocated_ = false;
  std::uint64_t unsynced_bytes_ = 0;
  std::uint64_t prepared_end_ = 0;
};

Result<std::vector<std::string>> names_in(DIR* directory, std::string_view path) {
  std::vector<std::string> names;
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(directory);
    if (entry == nullptr) break;
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  if (errno != 0) return disk_error("list " + std::string(path), errno);
  std::sort(names.begin(), names.end());
  return names;
}

std::pair<std::uint64_t, std::uint64_t> identity_of(const struct stat& status) {
  return {status.st_dev, status.st_ino};
}

}  // namespace

// Some file systems count no links.
void WrittenFiles::add(const Descriptor& file) {
  struct stat status {};
  if (::fstat(file.number(), &status) != 0 || status.st_nlink == 0) return;
  const std::lock_guard lock(mutex_);
  files_.insert(identity_of(status));
}

void WrittenFiles::forget(const Descriptor& root, const std::string& name) {
  struct stat status {};
  if (::fstatat(root.number(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) return;
  const std::lock_guard lock(mutex_);
  files_.erase(identity_of(status));
}

Status WrittenFiles::sync(const Descriptor& file) {
  if (Status synced = sync_data(file); !synced) return synced;
  // After an fstat, Linux gives the next write an exact time, and so changes the inode each time.
  struct statx links {};
  if (::statx(file.number(), "", AT_EMPTY_PATH, STATX_NLINK, &links) == 0 && links.stx_nlink != 0)
    return {};
  struct stat status {};
  if (::fstat(file.number(), &status) != 0 || status.st_nlink != 0) return {};
  const std::lock_guard lock(mutex_);
  if (!files_.contains(identity_of(status))) return {};
  return Error{Errc::kIo, "sync " + file.name() + ": another program has removed this file",
               /*by_system=*/true};
}

Status DiskCalls::sync(Yield& yield, UniqueFunction<Status()> sync) {
  if (!alive()) return Errc::kCrashed;
  if (!yield.can_suspend()) return sync();
  const auto outcome = std::make_shared<std::optional<Status>>();
  // The job holds the life until it hands it back to the loop's thread, the only one that may let
  // it go last.
  auto stays = boost::asio::make_work_guard(life_->loop());
  workers_.submit([outcome, waker = yield.waker(), life = life_, sync = std::move(sync),
                   stays = std::move(stays)]() mutable {
    auto done = sync();
    auto& loop = life->loop();
    boost::asio::post(loop, [outcome = std::move(outcome), waker, life = std::move(life),
                             done = std::move(done)]() mutable {
      *outcome = std::move(done);
      waker.wake();
    });
  });
  yield.suspend();
  PLUMB_ASSERT(outcome->has_value());
  return **outcome;
}

Status DiskCalls::sync_log(Yield& yield, const std::shared_ptr<Descriptor>& file,
                           std::uint64_t unsynced_bytes) {
  const bool is_on_loop = place_.is_on_loop(unsynced_bytes, life_->stream_reads());
  // A leader's messages leave first, so that its followers sync at the same time.
  if (is_on_loop) give_way(yield);
  const auto time = std::make_shared<std::chrono::nanoseconds>();
  Status done = sync(is_on_loop ? Yield::never() : yield, [file, time, written = written_] {
    const auto begun = std::chrono::steady_clock::now();
    Status synced = written->sync(*file);
    *time = std::chrono::steady_clock::now() - begun;
    return synced;
  });
  place_.note_sync(nanoseconds(time->count()));
  return done;
}

AsioDisk::AsioDisk(std::shared_ptr<Descriptor> root, std::shared_ptr<Life> life)
    : root_(std::move(root)), calls_(std::make_shared<DiskCalls>(std::move(life))) {}

Result<std::unique_ptr<AsioDisk>> AsioDisk::open_root(const std::string& directory,
                                                      std::shared_ptr<Life> life) {
  if (const Status made = make_directories(directory); !made) return made.error();
  const int number = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (number < 0) return disk_error("open " + directory, errno);
  auto root = std::make_shared<Descriptor>(number, directory);
  std::unique_ptr<AsioDisk> disk(new AsioDisk(std::move(root), std::move(life)));
  if (directory.starts_with('/')) return disk;
  const int start = ::open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (start < 0) return disk_error("open the working directory", errno);
  disk->start_ = std::make_unique<Descriptor>(start, ".");
  return disk;
}

bool AsioDisk::has_lost_root(Yield& yield) {
  const auto is_lost = calls_->run(yield, [&]() -> Result<bool> {
    struct stat named {};
    struct stat own {};
    if (::fstatat(start_ ? start_->number() : AT_FDCWD, root_->name().c_str(), &named, 0) != 0)
      return errno == ENOENT || errno == ENOTDIR;
    return ::fstat(root_->number(), &own) == 0 && identity_of(own) != identity_of(named);
  });
  return is_lost && *is_lost;
}

Result<std::unique_ptr<File>> AsioDisk::open(Yield& yield, std::string_view path, OpenMode mode) {
  return calls_->run(yield, [&]() -> Result<std::unique_ptr<File>> {
    const auto name = confined(path);
    if (!name) return name.error();
    const int flags = flags_of(mode) | O_CLOEXEC | O_NOFOLLOW;
    const int number = ::openat(root_->number(), name->c_str(), flags, kFileMode);
    if (number < 0) return disk_error("open " + *name, errno);
    auto file = std::make_shared<Descriptor>(number, *name);
    struct stat status;
    if (::fstat(number, &status) != 0) return disk_error("stat " + *name, errno);
    if (!S_ISREG(status.st_mode)) return Error{Errc::kInvalid, "open " + *name + ": not a file"};
    if (mode != OpenMode::kRead) calls_->written()->add(*file);
    return std::unique_ptr<File>(std::make_unique<AsioFile>(std::move(file), calls_));
  });
}

std::uint64_t AsioDisk::free_bytes(Yield& yield) {
  const auto bytes =
      calls_->run(yield, [&]() -> Result<std::uint64_t> { return free_bytes_beside(*root_); });
  return bytes ? *bytes : UINT64_MAX;
}

std::uint64_t AsioDisk::used_bytes(Yield& yield) {
  const auto bytes =
      calls_->run(yield, [&]() -> Result<std::uint64_t> { return used_bytes_beside(*root_); });
  return bytes ? *bytes : UINT64_MAX;
}

Status AsioDisk::remove(Yield& yield, std::string_view path) {
  return calls_->run(yield, [&]() -> Status {
    const auto name = confined(path);
    if (!name) return name.error();
    calls_->written()->forget(*root_, *name);
    if (::unlinkat(root_->number(), name->c_str(), 0) == 0) return {};
    if (errno != EISDIR) return disk_error("remove " + *name, errno);
    if (::unlinkat(root_->number(), name->c_str(), AT_REMOVEDIR) == 0) return {};
    return disk_error("remove " + *name, errno);
  });
}

Status AsioDisk::rename(Yield& yield, std::string_view from, std::string_view to) {
  return calls_->run(yield, [&]() -> Status {
    const auto source = confined(from);
    if (!source) return source.error();
    const auto target = confined(to);
    if (!target) return target.error();
    calls_->written()->forget(*root_, *target);
    if (::renameat(root_->number(), source->c_str(), root_->number(), target->c_str()) == 0) {
      return {};
    }
    return disk_error("rename " + *source + " to " + *target, errno);
  });
}

Status AsioDisk::link(Yield& yield, std::string_view from, std::string_view to) {
  return calls_->run(yield, [&]() -> Status {
    const auto source = confined(from);
    if (!source) return source.error();
    const auto target = confined(to);
    if (!target) return target.error();
    if (::linkat(root_->number(), source->c_str(), root_->number(), target->c_str(), 0) == 0) {
      return {};
    }
    return disk_error("link " + *source + " as " + *target, errno);
  });
}

Status AsioDisk::make_directory(Yield& yield, std::string_view path) {
  return calls_->run(yield, [&]() -> Status {
    const auto name = confined(path);
    if (!name) return name.error();
    if (::mkdirat(root_->number(), name->c_str(), kDirectoryMode) == 0) return {};
    return disk_error("make directory " + *name, errno);
  });
}

Result<std::shared_ptr<Descriptor>> AsioDisk::open_directory(std::string_view path) const {
  const auto name = confined(path);
  if (!name) return name.error();
  const int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW;
  const int number = ::openat(root_->number(), name->c_str(), flags);
  if (number < 0) return disk_error("open directory " + *name, errno);
  return std::make_shared<Descriptor>(number, *name);
}

Status AsioDisk::sync_directory(Yield& yield, std::string_view path) {
  const auto directory = calls_->run(yield, [&] { return open_directory(path); });
  if (!directory) return directory.error();
  return calls_->sync(yield, [opened = *directory] { return sync_names(*opened); });
}

Result<std::vector<std::string>> AsioDisk::list(Yield& yield, std::string_view path) {
  return calls_->run(yield, [&]() -> Result<std::vector<std::string>> {
    const auto opened = open_directory(path);
    if (!opened) return opened.error();
    // A stream of names closes the descriptor that it is given, so it gets its own.
    const int own = ::fcntl((*opened)->number(), F_DUPFD_CLOEXEC, 0);
    if (own < 0) return disk_error("list " + std::string(path), errno);
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(::fdopendir(own), ::closedir);
    if (directory == nullptr) return disk_error("list " + std::string(path), errno);
    return names_in(directory.get(), path);
  });
}

}  // namespace plumbline::real
