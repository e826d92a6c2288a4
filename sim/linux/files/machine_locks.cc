#include "sim/linux/files/machine_locks.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/kcmp.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "sim/linux/files/real_file.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

using MachineLock = MachineLocks::Lock;

bool has_file_of(const MachineLock& lock, const Thread& thread, int descriptor) {
  struct stat file{};
  return ::stat(thread.path_of(descriptor).c_str(), &file) == 0 && file.st_dev == lock.device &&
         file.st_ino == lock.inode;
}

// A container may forbid kcmp. An open file is then known by its number, which a child inherits.
bool has_open_file_of(const MachineLock& lock, const Thread& thread, int descriptor) {
  if (!has_file_of(lock, thread, descriptor)) return false;
  const long order = lock.copy ? ::syscall(SYS_kcmp, ::getpid(), thread.tid(), KCMP_FILE,
                                           lock.copy->get(), descriptor)
                               : -1;
  return order < 0 ? descriptor == lock.descriptor : order == 0;
}

// The first thread of a process may have ended, and then shows no descriptors.
const Thread* find_thread_of(const Program& program, ThreadId process) {
  for (const auto& [id, thread] : program.threads) {
    if (thread.process == process && !thread.has_exited) return &thread;
  }
  return nullptr;
}

// The lock of an open file moves on to any duplicate of its descriptor.
bool follow_descriptor(const Program& program, MachineLock& lock) {
  const Thread* const former = find_thread_of(program, lock.process);
  if (former != nullptr && has_open_file_of(lock, *former, lock.descriptor)) return true;
  if (lock.kind == MachineLock::Kind::kOfProcess) return false;
  for (const auto& [id, thread] : program.threads) {
    if (&thread != find_thread_of(program, thread.process)) continue;
    std::error_code gone;
    const std::string folder = fmt::format("/proc/{}/fd", thread.tid());
    for (const auto& entry : std::filesystem::directory_iterator(folder, gone)) {
      const int descriptor = std::stoi(entry.path().filename());
      if (!has_open_file_of(lock, thread, descriptor)) continue;
      lock.process = thread.process;
      lock.descriptor = descriptor;
      return true;
    }
  }
  return false;
}

// The locks of flock and those of fcntl ignore each other.
bool are_rivals(const MachineLock& a, const MachineLock& b) {
  using enum MachineLock::Kind;
  return a.device == b.device && a.inode == b.inode && (a.kind == kFlock) == (b.kind == kFlock);
}

bool has_same_owner(const Program& program, const MachineLock& lock, const MachineLock& request) {
  if (!are_rivals(lock, request) || lock.kind != request.kind) return false;
  return lock.kind == MachineLock::Kind::kOfProcess
             ? lock.process == request.process
             : has_open_file_of(lock, *find_thread_of(program, request.process),
                                request.descriptor);
}

std::shared_ptr<Descriptor> copy_if_allowed(Program& program, const Thread& thread, int number) {
  try {
    return program.copy_of(thread, number);
  } catch (const Stopped&) {
    return nullptr;
  }
}

void set_range(const struct flock& range, off_t origin, MachineLock& request) {
  off_t start = 0;
  fail_unless(!__builtin_add_overflow(origin, range.l_start, &start), EOVERFLOW);
  fail_unless(start >= 0 && start + std::min<off_t>(range.l_len, 0) >= 0, EINVAL);
  request.first = start + std::min<off_t>(range.l_len, 0);
  if (range.l_len == 0) return;
  fail_unless(!__builtin_add_overflow(start, std::max<off_t>(range.l_len, 0) - 1, &request.last),
              EOVERFLOW);
}

// Checks the arguments as Linux does. Afterwards, the thread stands as after an attempt.
MachineLock read_lock_request(Program& program, Thread& thread, const Call& call) {
  using enum MachineLock::Kind;
  const int descriptor = call.int_arg(0);
  const int command = call.int_arg(1);
  const long flags = thread.attempt({SYS_fcntl, {call.args[0], F_GETFL}});
  struct stat file{};
  fail_unless((flags & O_PATH) == 0 && ::stat(thread.path_of(descriptor).c_str(), &file) == 0,
              EBADF);
  MachineLock request{kFlock,         file.st_dev, file.st_ino,
                      thread.process, descriptor,  copy_if_allowed(program, thread, descriptor)};
  if (call.number == SYS_flock) {
    const int how = command & ~LOCK_NB;
    fail_unless(how == LOCK_SH || how == LOCK_EX || how == LOCK_UN, EINVAL);
    request.type = F_UNLCK;
    if (how == LOCK_SH) request.type = F_RDLCK;
    if (how == LOCK_EX) request.type = F_WRLCK;
    return request;
  }
  const auto range = thread.load<struct flock>(call.args[2]);
  request.kind = command >= F_OFD_GETLK ? kOfOpenFile : kOfProcess;
  request.type = range.l_type;
  fail_unless(range.l_whence >= SEEK_SET && range.l_whence <= SEEK_END, EINVAL);
  off_t origin = range.l_whence == SEEK_END ? file.st_size : 0;
  if (range.l_whence == SEEK_CUR)
    origin = std::max(thread.attempt_next({SYS_lseek, {call.args[0], 0, SEEK_CUR}}), 0L);
  set_range(range, origin, request);
  const bool is_query = command == F_GETLK || command == F_OFD_GETLK;
  if (request.type != F_UNLCK || is_query) {
    fail_unless(request.type == F_RDLCK || request.type == F_WRLCK, EINVAL);
    fail_unless(is_query || (flags & O_ACCMODE) != (request.type == F_RDLCK ? O_WRONLY : O_RDONLY),
                EBADF);
  }
  fail_unless(request.kind == kOfProcess || range.l_pid == 0, EINVAL);
  return request;
}

}  // namespace

// On a host, the kernel keeps the locks in the run's own mounts, also for a file that an overlay
// shows unchanged.
bool MachineLocks::is_of_machine(const Program& program, const Thread& thread, int descriptor) {
  const std::string path = thread.path_of(descriptor);
  struct stat file{};
  struct statfs mount{};
  if (::stat(path.c_str(), &file) != 0 || ::statfs(path.c_str(), &mount) != 0) return false;
  if (file.st_nlink == 0 || S_ISSOCK(file.st_mode) || mount.f_type == PIPEFS_MAGIC ||
      find_record(file) != nullptr)
    return false;
  return program.host == nullptr || (mount.f_flags & ST_RDONLY) != 0 ||
         (mount.f_type != TMPFS_MAGIC && mount.f_type != OVERLAYFS_SUPER_MAGIC);
}

const MachineLock* MachineLocks::find_conflict(const Program& program, const Lock& request) const {
  const auto found = std::ranges::find_if(locks_, [&](const Lock& lock) {
    return are_rivals(lock, request) && lock.first <= request.last && request.first <= lock.last &&
           (lock.type == F_WRLCK || request.type == F_WRLCK) &&
           !has_same_owner(program, lock, request);
  });
  return request.type == F_UNLCK || found == locks_.end() ? nullptr : &*found;
}

void MachineLocks::replace(const Program& program, Lock request) {
  const off_t first = request.first;
  const off_t last = request.last;
  for (const Lock& lock : std::exchange(locks_, {})) {
    if (lock.first - 1 > last || first - 1 > lock.last || !has_same_owner(program, lock, request)) {
      locks_.push_back(lock);
    } else if (lock.type == request.type) {
      request.first = std::min(request.first, lock.first);
      request.last = std::max(request.last, lock.last);
    } else {
      if (lock.first < first) locks_.emplace_back(lock).last = first - 1;
      if (lock.last > last) locks_.emplace_back(lock).first = last + 1;
    }
  }
  if (request.type != F_UNLCK) locks_.push_back(std::move(request));
  std::ranges::stable_sort(locks_, {}, &Lock::first);
}

long MachineLocks::change(Program& program, Thread& thread, const Call& call) {
  Lock request = read_lock_request(program, thread, call);
  forget_closed(program);
  const Lock* const conflict = find_conflict(program, request);
  if (conflict == nullptr) {
    replace(program, std::move(request));
    thread.answer(0);
    return 0;
  }
  thread.lock_holder = conflict->kind == Lock::Kind::kOfProcess ? conflict->process : 0;
  const int command = call.int_arg(1);
  bool waits = command == F_SETLKW || command == F_OFD_SETLKW;
  if (call.number == SYS_flock) {
    waits = (command & LOCK_NB) == 0;
    request.type = F_UNLCK;  // flock gives up a shared lock before it asks for an exclusive one
    replace(program, std::move(request));
  }
  if (waits) {
    thread.repeat_unless_interrupted();
  } else {
    thread.answer(-EAGAIN);
  }
  return waits ? Tracee::kBlocked : -EAGAIN;
}

void MachineLocks::query(Program& program, Thread& thread, const Call& call) {
  const Lock request = read_lock_request(program, thread, call);
  forget_closed(program);
  auto range = thread.load<struct flock>(call.args[2]);
  range.l_type = F_UNLCK;
  if (const Lock* const lock = find_conflict(program, request)) {
    range.l_type = lock->type;
    range.l_whence = SEEK_SET;
    range.l_start = lock->first;
    range.l_len = lock->last == INT64_MAX ? 0 : lock->last - lock->first + 1;
    range.l_pid = lock->kind == Lock::Kind::kOfProcess ? static_cast<pid_t>(lock->process) : -1;
  }
  thread.store(call.args[2], range);
  thread.answer(0);
}

void MachineLocks::before_close(const Thread& thread, int descriptor) {
  std::erase_if(locks_, [&](const Lock& lock) {
    return lock.kind == Lock::Kind::kOfProcess && lock.process == thread.process &&
           has_file_of(lock, thread, descriptor);
  });
}

void MachineLocks::forget_closed(const Program& program) {
  for (Lock& lock : std::exchange(locks_, {})) {
    if (follow_descriptor(program, lock)) locks_.push_back(std::move(lock));
  }
}

}  // namespace plumbline::supervisor
