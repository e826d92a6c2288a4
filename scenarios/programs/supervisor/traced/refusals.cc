#include <fcntl.h>
#include <fmt/format.h>
#include <fnmatch.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <initializer_list>

#include "scenarios/programs/supervisor/traced/calls.h"
#include "scenarios/programs/supervisor/traced/filter.h"

namespace plumbline::programs::supervisor {
namespace {

constexpr const char* kTimerAdvice = "use a sleep, or a wait with a timeout";

void warn_once(Program& program, const std::string& text) {
  if (program.warnings.insert(text).second) write_all(STDERR_FILENO, "plumbline: " + text + "\n");
}

// For calls that many programs can do without, such as a write to a cache.
void fail_and_log(Program& program, Thread& thread, int error, const Stopped& refusal) {
  warn_once(program, refusal.text);
  thread.answer(-error);
}

// A file that one run writes could change the next run.
void refuse_change(Program& program, Thread& thread, const Call& call, int path_index) {
  const std::string path = thread.read_text(call.args[path_index]);
  if (call.number == SYS_open || call.number == SYS_openat) {
    for (const char* harmless : {"/dev/null", "/dev/zero", "/dev/tty", "/dev/std*", "/dev/fd/*",
                                 "/proc/self/*", "/proc/self/fd/*", "/proc/self/task/*/comm"}) {
      if (::fnmatch(harmless, path.c_str(), FNM_PATHNAME) == 0) return;
    }
    // Many nodes exit if they cannot open their log. A read or a sync of this descriptor fails, so
    // that a node does not take it for storage.
    if (const int flags = call.int_arg(path_index + 1);
        (flags & O_CREAT) != 0 && path.ends_with(".log")) {
      warn_once(program, "writes to " + path + " go to stderr; store data with the service `disk`");
      const Word duplicate = (flags & O_CLOEXEC) != 0 ? F_DUPFD_CLOEXEC : F_DUPFD;
      thread.attempt({SYS_fcntl, {STDERR_FILENO, duplicate, 0}});
      return;
    }
  }
  fail_and_log(
      program, thread, EROFS,
      refused(fmt::format("{} to change {}", name_of_call(call.number), path),
              "files are read-only, so log to stderr and store data with the service `disk`"));
}

}  // namespace

void refuse_call(Program& program, Thread& thread, const Call& call) {
  const auto is_any = [&](std::initializer_list<long> numbers) {
    return std::find(numbers.begin(), numbers.end(), call.number) != numbers.end();
  };
  const std::string name = name_of_call(call.number);
  // Runtimes try the calls since Linux 5.1, such as clone3 and io_uring, and fall back to older
  // ones.
  if (call.number >= SYS_pidfd_send_signal ||
      is_any(
          {SYS_rseq, SYS_sendfile, SYS_splice, SYS_copy_file_range, SYS_preadv2, SYS_pwritev2})) {
    thread.answer(-ENOSYS);
  } else if (is_any({SYS_open, SYS_creat, SYS_mkdir, SYS_rmdir, SYS_unlink, SYS_rename, SYS_link,
                     SYS_truncate, SYS_chmod, SYS_mknod})) {
    refuse_change(program, thread, call, 0);
  } else if (is_any({SYS_openat, SYS_mkdirat, SYS_unlinkat, SYS_renameat, SYS_renameat2, SYS_linkat,
                     SYS_symlink, SYS_fchmodat, SYS_mknodat})) {
    refuse_change(program, thread, call, 1);
  } else if (call.number == SYS_socket) {
    // The C library tries a Unix socket for names of users. Runtimes open IP sockets to detect
    // IPv6.
    if (call.int_arg(0) != AF_INET && call.int_arg(0) != AF_INET6) thread.answer(-EAFNOSUPPORT);
  } else if (is_any({SYS_connect, SYS_bind, SYS_listen, SYS_sendto, SYS_sendmsg, SYS_sendmmsg})) {
    throw refused(name, "a node has no network, so send messages as lines on stdout");
  } else if (call.number == SYS_timerfd_create) {
    fail_and_log(program, thread, ENOSYS, refused(name, kTimerAdvice));
  } else if (is_any({SYS_alarm, SYS_setitimer, SYS_timer_create, SYS_timer_settime})) {
    throw refused(name, kTimerAdvice);
  } else {
    throw refused(name, "avoid the call, or let the node speak the lockstep protocol");
  }
}

}  // namespace plumbline::programs::supervisor
