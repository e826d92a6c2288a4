#include "sim/linux/park/open_files.h"

#include <fmt/format.h>
#include <linux/kcmp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "sim/linux/inputs/whole_file.h"
#include "sim/linux/park/epolls.h"
#include "sim/linux/protocol/lines.h"
#include "sim/linux/sockets/socket_end.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/supervisor/linux_numbers.h"

namespace plumbline::supervisor::park {
namespace {

namespace fs = std::filesystem;
using Kind = FilePicture::Kind;

// The kernel adds this flag at each open(). The ends that pipe() makes lack it.
constexpr int kLargeFile = 0100000;
// More bytes may lie in the pipe's pages in many ways, which decides when it is full.
constexpr int kPipeBytesMax = 4096;

std::vector<int> descriptors_of(pid_t process) {
  std::vector<int> numbers;
  for (const fs::directory_entry& entry :
       fs::directory_iterator(fmt::format("/proc/{}/fd", process)))
    numbers.push_back(std::stoi(entry.path().filename()));
  std::ranges::sort(numbers);
  return numbers;
}

std::string info_of(pid_t process, int number) {
  return inputs::bytes_of_file(fmt::format("/proc/{}/fdinfo/{}", process, number));
}

std::uint64_t field_of(const std::string& info, std::string_view name, int base) {
  const std::size_t at = info.find(name);
  require_copy(at != std::string::npos, "the kernel hides the state of a descriptor");
  return std::stoull(info.substr(at + name.size()), nullptr, base);
}

// From lines such as "lock: 1: POSIX ADVISORY WRITE 411 00:2a:7 0 EOF".
std::vector<Lock> locks_in(const std::string& info, bool of_process) {
  std::vector<Lock> locks;
  std::istringstream lines(info);
  for (std::string line, word, kind, access, last; std::getline(lines, line);) {
    if (!line.starts_with("lock:")) continue;
    Lock lock;
    std::istringstream(line) >> word >> word >> kind >> word >> access >> word >> word >>
        lock.start >> last;
    if (kind == "LEASE" || (kind == "POSIX") != of_process) continue;
    lock.kind = of_process        ? Lock::Kind::kOfProcess
                : kind == "FLOCK" ? Lock::Kind::kFlock
                                  : Lock::Kind::kOfOpenFile;
    lock.is_exclusive = access == "WRITE";
    lock.length = last == "EOF" ? 0 : std::stol(last) + 1 - lock.start;
    locks.push_back(lock);
  }
  return locks;
}

struct flock range_of(const Lock& lock) {
  return {static_cast<short>(lock.is_exclusive ? F_WRLCK : F_RDLCK), SEEK_SET, lock.start,
          lock.length, 0};
}

void take_lock(const Descriptor& file, const Lock& lock) {
  const struct flock range = range_of(lock);
  checked(lock.kind == Lock::Kind::kFlock
              ? ::flock(file.get(), (lock.is_exclusive ? LOCK_EX : LOCK_SH) | LOCK_NB)
              : ::fcntl(file.get(), F_OFD_SETLK, &range),
          "lock a file");
}

short readiness_of(const Descriptor& file) {
  pollfd state{file.get(), POLLIN | POLLOUT | POLLRDHUP, 0};
  ::poll(&state, 1, 0);
  return state.revents;
}

bool is_stream(const FilePicture& file) {
  return (file.kind == Kind::kPipe || file.kind == Kind::kSocket) && (file.flags & O_PATH) == 0;
}

}  // namespace

std::vector<int> own_descriptors() {
  std::vector<int> numbers = descriptors_of(::getpid());
  std::erase_if(numbers,
                [](int number) { return number <= STDERR_FILENO || ::fcntl(number, F_GETFD) < 0; });
  return numbers;
}

void FileReader::read_file(const Descriptor& copy, const std::string& folder,
                           const std::string& info, FilePicture& file) {
  const mode_t mode = file.status.st_mode;
  const std::string name = fs::read_symlink(copy.path());
  if (name == "anon_inode:[eventfd]") {
    file.kind = Kind::kEventfd;
    file.value = field_of(info, "eventfd-count:", 16);
  } else if (name == "anon_inode:[signalfd]") {
    file.kind = Kind::kSignalfd;
    file.value = field_of(info, "sigmask:", 16);
  } else if (name == "anon_inode:[eventpoll]") {
    file.kind = Kind::kEpoll;
    file.items = items_in(info);
  } else if (name.starts_with("socket:")) {
    file.kind = Kind::kSocket;
    file.ready = readiness_of(copy);
    sockets_.read(copy, folder, file);
  } else if (name.starts_with("pipe:") || (S_ISFIFO(mode) && (file.flags & O_PATH) == 0)) {
    file.kind = Kind::kPipe;
    file.ready = readiness_of(copy);
    file.value = ::fcntl(copy.get(), F_GETPIPE_SZ);
    const int unread = unread_bytes(copy.get());
    require_copy(unread <= ((file.flags & O_DIRECT) != 0 ? 0 : kPipeBytesMax),
                 "a pipe has many unread bytes");
  } else if (!name.starts_with('/')) {
    throw NoCopy{"a process has " + name + " open"};
  } else if (file.status.st_nlink == 0) {
    file.kind = Kind::kNameless;
    nameless_.add(file.host, name, copy);
  }
  if (!name.starts_with('/')) return;
  if (file.kind != Kind::kPipe) file.value = std::max<off_t>(::lseek(copy.get(), 0, SEEK_CUR), 0);
  if (file.kind == Kind::kNameless) return;

  // These paths have the kernel's ids of processes.
  const bool has_ids = name.starts_with(kProcLists) ||
                       (name.starts_with("/proc/") && !name.starts_with("/proc/sys"));
  struct stat found{};
  if (file.host != 0 && !has_ids && ::lstat(name.c_str(), &found) == 0 &&
      key_of(found) == key_of(file.status)) {
    file.path = name;
    return;
  }
  const Folders::Location* const other = folders_.find(key_of(file.status));
  if (other == nullptr || has_ids) throw NoCopy{"a process has " + name + " open"};
  file.host = other->host;
  file.path = other->path;
}

std::size_t FileReader::add_file(Descriptor copy, HostId host, const std::string& folder,
                                 const std::string& info) {
  FilePicture file{.host = host, .flags = ::fcntl(copy.get(), F_GETFL)};
  checked(::fstat(copy.get(), &file.status), "borrow a descriptor");
  for (auto [same, end] = indexes_.equal_range(key_of(file.status)); same != end; ++same) {
    const long order = ::syscall(SYS_kcmp, ::getpid(), ::getpid(), KCMP_FILE, copy.get(),
                                 copies_[same->second].get());
    if (checked(order, "compare descriptors") == 0) return same->second;
  }
  file.tags = std::max(::fcntl(copy.get(), F_GETSIG), 0);
  file.owner = std::max(::fcntl(copy.get(), F_GETOWN), 0);
  file.locks = locks_in(info, /*of_process=*/false);
  read_file(copy, folder, info, file);
  indexes_.emplace(key_of(file.status), files_.size());
  files_.push_back(std::move(file));
  copies_.push_back(std::move(copy));
  return files_.size() - 1;
}

void FileReader::read_slots(ProcessPicture& process) {
  const pid_t id = process.threads.front().tid;
  const Descriptor owner(static_cast<int>(::syscall(kPidfdOpen, id, 0)));
  for (const int number : descriptors_of(id)) {
    const std::string info = info_of(id, number);
    Descriptor copy(static_cast<int>(::syscall(kPidfdGetfd, owner.get(), number, 0)));
    Slot slot{.number = number,
              .file = add_file(std::move(copy), process.host, process.folder, info),
              .closes_at_exec = (field_of(info, "flags:", 8) & O_CLOEXEC) != 0,
              .locks = locks_in(info, /*of_process=*/true)};
    const FilePicture& file = files_[slot.file];
    const bool may_own = file.kind == Kind::kEpoll
                             ? !owned_.contains(slot.file) && has_all_items(id, number, file.items)
                             : file.socket.state == SocketPicture::State::kListening &&
                                   file.socket.peer_process == id;
    slot.is_owner = may_own && owned_.insert(slot.file).second;
    process.slots.push_back(std::move(slot));
  }
}

// A fork replaces the folders and namespaces that it holds when it makes its mounts.
std::vector<Slot> FileReader::read_own_slots(const std::vector<int>& numbers) {
  std::vector<Slot> slots;
  for (const int number : numbers) {
    Descriptor copy(::fcntl(number, F_DUPFD_CLOEXEC, 0));
    const std::string name = fs::read_symlink(copy.path());
    const bool is_namespace =
        name.starts_with("mnt:") || name.starts_with("net:") || name.starts_with("ipc:");
    struct stat status{};
    ::fstat(number, &status);
    const bool is_of_machine =
        name.starts_with('/') && status.st_nlink > 0 && folders_.find(key_of(status)) == nullptr;
    if (is_namespace || is_of_machine || S_ISDIR(status.st_mode)) continue;
    slots.push_back({number, add_file(std::move(copy), 0, "/", info_of(::getpid(), number)), true});
  }
  return slots;
}

void FileReader::check() const {
  sockets_.check(files_);
  for (std::size_t i = 0; i < files_.size(); ++i) {
    require_copy(files_[i].kind != Kind::kEpoll || owned_.contains(i),
                 "an epoll watches a descriptor that has been closed");
  }
}

void FileReader::freeze(Puppet& puppet, const ProcessPicture& process) {
  for (const Slot& slot : process.slots) {
    if (slot.is_owner && files_[slot.file].kind == Kind::kEpoll)
      read_order_of_items(puppet, slot.number, copies_[slot.file], files_[slot.file]);
  }
}

void FileReader::take_unread_bytes() {
  for (std::size_t i = 0; i < files_.size(); ++i) {
    FilePicture& file = files_[i];
    if (file.kind == Kind::kEventfd) {
      // Only newer kernels show this flag.
      eventfd_t count = 0;
      file.is_semaphore = (readiness_of(copies_[i]) & POLLOUT) != 0 &&
                          ::eventfd_write(copies_[i].get(), 2) == 0 &&
                          ::eventfd_read(copies_[i].get(), &count) == 0 && count == 1;
    } else if (file.kind == Kind::kPipe && unread_bytes(copies_[i].get()) > 0) {
      const Descriptor end(::open(copies_[i].path().c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
      file.bytes.resize(kPipeBytesMax);
      file.bytes.resize(
          checked(::read(end.get(), file.bytes.data(), file.bytes.size()), "read a pipe"));
    }
  }
}

void FileMaker::make_sockets() {
  for (const auto& [host, namespaces] : spaces_) {
    const auto is_its_socket = [&](const FilePicture& file) {
      return file.kind == Kind::kSocket && file.host == host;
    };
    if (std::ranges::none_of(files_, is_its_socket)) continue;
    namespaces->enter();
    park::make_sockets(host, files_, made_);
  }
}

Descriptor FileMaker::open_pipe(const FilePicture& file) {
  const auto [entry, is_new] = pipes.try_emplace(key_of(file.status));
  std::array<Descriptor, 2>& ends = entry->second;
  if (is_new) {
    int numbers[2] = {};
    if (file.path.empty()) {
      checked(::pipe2(numbers, O_CLOEXEC), "make a pipe");
    } else {
      for (int& number : numbers) number = ::open(file.path.c_str(), O_RDWR | O_CLOEXEC);
    }
    ends = {Descriptor(numbers[0]), Descriptor(numbers[1])};
    checked(::fcntl(numbers[0], F_SETPIPE_SZ, file.value), "set the size of a pipe");
  }
  write_all(ends[1].get(), file.bytes);
  const int access = file.flags & O_ACCMODE;
  if ((file.flags & kLargeFile) == 0)
    return Descriptor(::dup(ends[access == O_RDONLY ? 0 : 1].get()));
  return Descriptor(::open(ends[0].path().c_str(), access | O_NONBLOCK));
}

Descriptor FileMaker::open_file(const FilePicture& file) {
  switch (file.kind) {
    case Kind::kNamed: return Descriptor(::open(file.path.c_str(), file.flags & ~O_TMPFILE));
    case Kind::kNameless:
      return Descriptor(::open(nameless.at(key_of(file.status)).path().c_str(),
                               file.flags & ~(O_TMPFILE | O_NOFOLLOW)));
    case Kind::kPipe: return open_pipe(file);
    case Kind::kEventfd: {
      Descriptor made(::eventfd(0, file.is_semaphore ? EFD_SEMAPHORE : 0));
      ::eventfd_write(made.get(), file.value);
      return made;
    }
    case Kind::kSignalfd:
      return Descriptor(
          static_cast<int>(::syscall(SYS_signalfd4, -1, &file.value, sizeof file.value, 0)));
    case Kind::kEpoll: return Descriptor(::epoll_create1(0));
    case Kind::kSocket: break;
  }
  return Descriptor();
}

void FileMaker::open_files(Renumbering& numbers) {
  std::optional<HostId> entered;
  for (std::size_t i = 0; i < files_.size(); ++i) {
    const FilePicture& file = files_[i];
    if (file.kind != Kind::kSocket) {
      if (!file.path.empty() && std::exchange(entered, file.host) != file.host)
        spaces_.at(file.host)->enter();
      made_[i] = open_file(file);
    }
    const int made = static_cast<int>(checked(made_[i].get(), "open " + file.path));
    ::fcntl(made, F_SETFL, file.flags);
    if (file.tags != 0) ::fcntl(made, F_SETSIG, file.tags);
    if (file.value != 0 && (file.kind == Kind::kNamed || file.kind == Kind::kNameless))
      checked(::lseek(made, static_cast<off_t>(file.value), SEEK_SET), "seek in " + file.path);
    for (const Lock& lock : file.locks) take_lock(made_[i], lock);
    if (!is_stream(file)) continue;
    struct stat status{};
    ::fstat(made, &status);
    numbers.files[key_of(file.status)] = key_of(status);
    if (file.kind == Kind::kSocket) numbers.sockets[file.status.st_ino] = status.st_ino;
    if (file.kind == Kind::kPipe && file.path.empty())
      numbers.pipes[file.status.st_ino] = status.st_ino;
  }
  pipes.clear();  // the ends that no process has
  for (std::size_t i = 0; i < files_.size(); ++i) {
    require_copy(!is_stream(files_[i]) || readiness_of(made_[i]) == files_[i].ready,
                 "the copy of a pipe or a socket is in another state");
  }
}

// Each new descriptor gets the lowest free number, which is mostly the right one.
void FileMaker::install(Puppet& puppet, long supervisor, const ProcessPicture& process) const {
  const int source = process.slots.empty() ? 1 : process.slots.back().number + 1;
  puppet.call(SYS_dup2, supervisor, source);
  puppet.call(SYS_close, supervisor);
  for (const Slot& slot : process.slots) {
    const long number = puppet.call(kPidfdGetfd, source, made_[slot.file].get(), 0);
    if (number != slot.number) {
      puppet.call(SYS_dup3, number, slot.number, slot.closes_at_exec ? O_CLOEXEC : 0);
      puppet.call(SYS_close, number);
    } else if (!slot.closes_at_exec) {
      puppet.call(SYS_fcntl, number, F_SETFD, 0);
    }
  }
  puppet.call(SYS_close, source);
}

void FileMaker::complete(Puppet& puppet, const ProcessPicture& process) const {
  for (std::size_t i = 0; i < files_.size(); ++i) {
    if (files_[i].owner == process.threads.front().tid)
      checked(::fcntl(made_[i].get(), F_SETOWN, puppet.tid()), "set the owner of a file");
  }
  for (const Slot& slot : process.slots) {
    const FilePicture& file = files_[slot.file];
    for (const Lock& lock : slot.locks)
      puppet.call(SYS_fcntl, slot.number, F_SETLK, puppet.pass(range_of(lock)));
    if (!slot.is_owner) continue;
    if (file.kind == Kind::kEpoll) add_items(puppet, slot.number, made_[slot.file], file);
    // Those that connect later find this process in SO_PEERCRED.
    if (file.kind == Kind::kSocket) puppet.call(SYS_listen, slot.number, file.socket.backlog);
  }
}

void FileMaker::install_own(std::span<const Slot> slots) const {
  for (const Slot& slot : slots)
    checked(::dup3(made_[slot.file].get(), slot.number, O_CLOEXEC), "replace a descriptor");
}

}  // namespace plumbline::supervisor::park
