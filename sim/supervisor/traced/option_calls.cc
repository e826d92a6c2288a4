#include <fcntl.h>
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <cerrno>
#include <cstddef>

#include "sim/supervisor/traced/calls.h"
#include "sim/supervisor/traced/real_file.h"

namespace plumbline::programs::supervisor {
namespace {

void change_lock(Program& program, Thread& thread, const Call& call) {
  const long result = thread.attempt(call);
  if (result == Tracee::kBlocked) return program.scheduler.wait({Event::kFiles});
  if (result < 0) return program.scheduler.count_empty_poll();
  program.scheduler.wake({Event::kFiles});
}

// All nodes and seeds see the machine's files, so an exclusive lock would connect them.
void handle_flock(Program& program, Thread& thread, const Call& call) {
  struct stat file {};
  fail_unless(::stat(thread.path_of(call.int_arg(0)).c_str(), &file) == 0, EBADF);
  if ((call.args[1] & LOCK_EX) != 0 && file.st_nlink > 0 && !S_ISFIFO(file.st_mode) &&
      find_record(file) == nullptr)
    throw refused("flock with LOCK_EX for a file of the machine", "use a mutex");
  change_lock(program, thread, call);
}

bool handle_fcntl(Program& program, Thread& thread, const Call& call) {
  switch (call.int_arg(1)) {
    case F_SETFL:
      if (call.args[2] & O_ASYNC) throw refused("fcntl with O_ASYNC", "poll the descriptor");
      break;
    case F_SET_RW_HINT: thread.answer(0); break;  // RocksDB gives it, for the wear of a disk
    case F_SETPIPE_SZ: wake_after_call(program, thread); break;
    case F_GETLK:
    case F_OFD_GETLK:
      if (thread.attempt(call) == 0)
        translate_id_at(program, thread, call.args[2] + offsetof(struct flock, l_pid));
      break;
    case F_SETLK:
    case F_SETLKW:
    case F_OFD_SETLK:
    case F_OFD_SETLKW: change_lock(program, thread, call); break;
    default: return false;
  }
  return true;
}

// The program has no terminal, so the kernel refuses the requests for one.
void handle_ioctl(Program& program, Thread& thread, unsigned request) {
  if (_IOC_TYPE(request) == 'T' && request != FIOASYNC) return;
  fail_and_log(program, thread, ENOTTY,
               refused(fmt::format("ioctl with request {:#x}", request), "it fails"));
}

}  // namespace

bool handle_option_call(Program& program, Thread& thread, const Call& call) {
  switch (call.number) {
    case SYS_fcntl:
      if (!handle_fcntl(program, thread, call)) return false;
      break;
    case SYS_flock: handle_flock(program, thread, call); break;
    case SYS_ioctl: handle_ioctl(program, thread, call.int_arg(1)); break;
    default: return false;
  }
  program.scheduler.count_glance();  // runtimes examine stderr before its first line
  return true;
}

}  // namespace plumbline::programs::supervisor
