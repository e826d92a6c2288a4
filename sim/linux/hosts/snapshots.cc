#include "sim/linux/hosts/snapshots.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <memory>
#include <tuple>

#include "nodes/base/assert.h"
#include "sim/linux/coverage/table.h"
#include "sim/linux/protocol/note_encoding.h"
#include "sim/linux/supervisor/supervisor.h"

namespace plumbline::hosts {
namespace {

using supervisor::KeeperCall;

constexpr std::uint64_t kPageBytes = 4096;
constexpr std::uint64_t kExchangeBytesMax = std::uint64_t{1} << 30;

[[noreturn]] void become_keeper(int socket, int lifeline) {
  ::setsid();
  const int kept = ::fcntl(lifeline, F_DUPFD, supervisor::kLifeline + 1);
  ::dup2(::dup(socket), STDIN_FILENO);
  ::dup2(kept, supervisor::kLifeline);
  coverage::Table::hand_over(supervisor::kLifeline + 1);
  rlimit memory{};  // a seed limits its own
  ::getrlimit(RLIMIT_AS, &memory);
  memory.rlim_cur = memory.rlim_max;
  ::setrlimit(RLIMIT_AS, &memory);
  ::execl("/proc/self/exe", "plumbline", supervisor::kSuperviseHostsCommand.data(), nullptr);
  ::raise(SIGKILL);  // the seed's handlers of an exit must not run
  std::unreachable();
}

}  // namespace

struct Snapshots::Entry {
  std::atomic<bool> is_complete;
  std::atomic<bool> has_world;
  std::atomic<std::uint64_t> last_use;
  std::uint64_t after_key;
  std::uint64_t offset;
  std::uint64_t size;
  supervisor::KeeperAddress keeper;
};

// All zero at first.
struct Snapshots::Table {
  std::atomic<std::size_t> count;
  std::atomic<std::uint64_t> bytes;
  std::atomic<std::uint64_t> uses;
  std::array<Entry, 4096> entries;
  std::array<std::atomic<std::uint64_t>, 1 << 16> met;  // a half of a key, and a process
};

Snapshots& Snapshots::shared(bool anew) {
  // A run may still read an earlier one.
  static std::vector<std::unique_ptr<Snapshots>> all;
  if (all.empty() || anew) all.emplace_back(new Snapshots());
  return *all.back();
}

Snapshots::Snapshots() : owner_(::getpid()), file_(::memfd_create("snapshots", MFD_CLOEXEC)) {
  void* const memory =
      ::mmap(nullptr, sizeof(Table), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  PLUMB_ASSERT(memory != MAP_FAILED, "no memory to share with the seeds");
  table_ = static_cast<Table*>(memory);
  int sockets[2] = {-1, -1}, ends[2] = {-1, -1};
  const bool has_ends = ::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) == 0 &&
                        ::pipe2(ends, O_CLOEXEC) == 0;
  const Descriptor socket(sockets[0]), lifeline(ends[0]);
  first_keeper_ = Descriptor(sockets[1]);
  lifeline_ = Descriptor(ends[1]);
  if (has_ends) reaper_ = ::fork();
  if (reaper_ == 0) become_keeper(socket.get(), lifeline.get());
}

// After the wait, the CPU time of all supervisors and programs counts for this process.
Snapshots::~Snapshots() {
  if (::getpid() != owner_ || reaper_ < 0) return;
  call_keeper(first_keeper_, KeeperCall::Purpose::kEnd);
  const auto before = std::signal(SIGPIPE, SIG_IGN);
  std::ignore = ::write(lifeline_.get(), "", 1);
  std::signal(SIGPIPE, before);
  TEMP_FAILURE_RETRY(::waitpid(reaper_, nullptr, 0));
}

std::span<Snapshots::Entry> Snapshots::entries() const {
  return std::span(table_->entries).first(std::min(table_->count.load(), table_->entries.size()));
}

Descriptor Snapshots::start_run() const {
  return call_keeper(first_keeper_, KeeperCall::Purpose::kFork);
}

Descriptor Snapshots::fork(Id snapshot) const {
  Entry& entry = entries()[snapshot];
  if (!entry.has_world) return Descriptor();
  entry.last_use = ++table_->uses;
  return call_keeper(borrow_socket_of(entry.keeper), KeeperCall::Purpose::kFork);
}

std::vector<Snapshots::Id> Snapshots::after(std::uint64_t key) const {
  std::vector<Id> ids;
  for (Id id = 0; const Entry& entry : entries()) {
    if (entry.is_complete && entry.after_key == key) ids.push_back(id);
    ++id;
  }
  return ids;
}

std::optional<std::string_view> Snapshots::Reader::take(std::uint64_t key) {
  if (rest.empty() || supervisor::take_field<std::uint64_t>(rest) != key) return std::nullopt;
  return supervisor::take_prefix(rest, supervisor::take_field<std::size_t>(rest));
}

Snapshots::Reader Snapshots::read(Id snapshot) {
  const Entry& entry = entries()[snapshot];
  mapped_.resize(std::max(mapped_.size(), snapshot + 1));
  if (mapped_[snapshot].empty()) {
    const void* const bytes = ::mmap(nullptr, entry.size, PROT_READ, MAP_SHARED, file_.get(),
                                     static_cast<off_t>(entry.offset));
    if (bytes != MAP_FAILED) mapped_[snapshot] = {static_cast<const char*>(bytes), entry.size};
  }
  return {snapshot, mapped_[snapshot]};
}

supervisor::KeeperAddress Snapshots::keeper_of(Id snapshot) const {
  return entries()[snapshot].keeper;
}

bool Snapshots::has_room() const {
  return table_->count < table_->entries.size() && table_->bytes < kExchangeBytesMax;
}

std::size_t Snapshots::parked_worlds() const {
  return std::ranges::count_if(entries(),
                               [](const Entry& entry) { return entry.has_world.load(); });
}

std::optional<Snapshots::Id> Snapshots::add(std::uint64_t after_key,
                                            std::span<const Exchange> exchanges,
                                            const supervisor::KeeperAddress& keeper,
                                            bool is_world) {
  std::string bytes;
  for (const Exchange& one : exchanges) {
    supervisor::append_field(bytes, one.key);
    supervisor::append_field(bytes, one.answer);
  }
  const std::uint64_t offset =
      table_->bytes.fetch_add((bytes.size() / kPageBytes + 1) * kPageBytes);
  const Id id = table_->count++;
  if (id >= table_->entries.size() || ::pwrite(file_.get(), bytes.data(), bytes.size(),
                                               static_cast<off_t>(offset)) != std::ssize(bytes))
    return std::nullopt;
  if (is_world && parked_worlds() >= kWorldsMax) {
    const auto age = [](const Entry& entry) {
      return entry.has_world ? entry.last_use.load() : UINT64_MAX;
    };
    end(std::ranges::min_element(entries(), {}, age) - entries().begin());
  }
  Entry& entry = table_->entries[id];
  entry.after_key = after_key;
  entry.offset = offset;
  entry.size = bytes.size();
  entry.keeper = keeper;
  entry.last_use = ++table_->uses;
  entry.has_world = is_world;
  entry.is_complete = true;
  return id;
}

void Snapshots::end(Id snapshot) const {
  Entry& entry = entries()[snapshot];
  if (entry.has_world.exchange(false))
    call_keeper(borrow_socket_of(entry.keeper), KeeperCall::Purpose::kEnd);
}

bool Snapshots::meet(std::uint64_t key) const {
  const std::uint64_t mark = key >> 32 << 32 | static_cast<std::uint32_t>(::getpid());
  const std::uint64_t earlier = table_->met[key / 256 % table_->met.size()].exchange(mark);
  return earlier >> 32 == mark >> 32 && earlier != mark;
}

}  // namespace plumbline::hosts
