#include <fcntl.h>
#include <fmt/format.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <initializer_list>

#include "sim/supervisor/traced/calls.h"
#include "sim/supervisor/traced/filter.h"
#include "sim/supervisor/traced/linux_numbers.h"

namespace plumbline::programs::supervisor {
namespace {

// A file that one run writes could change the next run.
void refuse_change(Program& program, Thread& thread, const Call& call, int path_index) {
  if (program.host != nullptr) return;  // its mounts protect the machine
  const std::string path = thread.read_text(call.args[path_index]);
  if (call.number == SYS_open || call.number == SYS_openat) {
    // Many nodes exit if they cannot open their log. A read or a sync of this descriptor fails, so
    // that a node does not take it for storage.
    if (const int flags = call.int_arg(path_index + 1);
        (flags & O_CREAT) != 0 && path.ends_with(".log")) {
      warn_once(program, "writes to " + path + " go to stderr; store data with the service `disk`");
      const Word duplicate = (flags & O_CLOEXEC) != 0 ? F_DUPFD_CLOEXEC : F_DUPFD;
      thread.attempt({SYS_fcntl, {STDERR_FILENO, duplicate, 0}});
      return program.scheduler.count_glance();
    }
  }
  fail_and_log(
      program, thread, EROFS,
      refused(fmt::format("{} to change {}", name_of_call(call.number), path), kFileAdvice));
}

}  // namespace

void warn_once(Program& program, const std::string& text) {
  if (program.warnings.insert(text).second)
    program.pass_output(program.running_command, FileKind::kStderr,
                        std::string(kNotePrefix) + text + "\n");
}

void fail_and_log(Program& program, Thread& thread, int error, const Stopped& refusal) {
  warn_once(program, refusal.text);
  thread.answer(-error);
}

bool decline_on_host(Program& program, Thread& thread, const Call& call) {
  constexpr long kMissing[] = {
      SYS_keyctl,   SYS_add_key,       SYS_request_key, SYS_seccomp,
      SYS_bpf,      SYS_userfaultfd,   SYS_kcmp,        SYS_name_to_handle_at,
      SYS_adjtimex, SYS_clock_adjtime, SYS_move_pages,  SYS_sched_setattr};
  constexpr long kForbidden[] = {SYS_mount,  SYS_umount2,     SYS_unshare,       SYS_setns,
                                 SYS_chroot, SYS_sethostname, SYS_clock_settime, SYS_settimeofday,
                                 SYS_ptrace, SYS_syslog};
  const bool is_missing = std::ranges::count(kMissing, call.number) > 0;
  if (!is_missing && std::ranges::count(kForbidden, call.number) == 0) return false;
  fail_and_log(program, thread, is_missing ? ENOSYS : EPERM,
               refused(name_of_call(call.number), "it fails, as in a container"));
  return true;
}

void refuse_call(Program& program, Thread& thread, const Call& call) {
  if (is_harmless(call.number)) return;  // it has stopped only for the models of a host
  const auto is_any = [&](std::initializer_list<long> numbers) {
    return std::find(numbers.begin(), numbers.end(), call.number) != numbers.end();
  };
  const std::string name = name_of_call(call.number);
  if (is_any({SYS_rseq, kClone3})) {
    thread.answer(-ENOSYS);  // the C library hides this from the program
    program.scheduler.count_glance();
  } else if (call.number >= SYS_pidfd_send_signal ||
             is_any({SYS_sendfile, SYS_splice, SYS_copy_file_range, SYS_preadv2, SYS_pwritev2,
                     SYS_sched_getattr, SYS_perf_event_open})) {
    fail_and_log(program, thread, ENOSYS,
                 refused(name, "it fails as on an older kernel, which runtimes expect"));
  } else if (is_any({SYS_open, SYS_creat, SYS_mkdir, SYS_rmdir, SYS_unlink, SYS_rename, SYS_link,
                     SYS_truncate, SYS_chmod, SYS_mknod, SYS_chown, SYS_lchown, SYS_utime,
                     SYS_utimes, SYS_setxattr, SYS_lsetxattr, SYS_removexattr, SYS_lremovexattr})) {
    refuse_change(program, thread, call, 0);
  } else if (is_any({SYS_openat, SYS_mkdirat, SYS_unlinkat, SYS_renameat, SYS_renameat2, SYS_linkat,
                     SYS_symlink, SYS_fchmodat, SYS_mknodat, SYS_fchownat})) {
    refuse_change(program, thread, call, 1);
  } else if (is_any({SYS_symlinkat, SYS_fchmod, SYS_fchown, SYS_utimensat, SYS_futimesat,
                     SYS_fsetxattr, SYS_fremovexattr})) {
    if (program.host == nullptr) fail_and_log(program, thread, EROFS, refused(name, kFileAdvice));
  } else {
    std::string option;
    if (is_any({SYS_clone, SYS_arch_prctl, SYS_personality}))
      option = fmt::format(" with {:#x}", call.args[0]);
    if (call.number == SYS_fcntl) option = fmt::format(" with command {}", call.int_arg(1));
    throw refused(name + option,
                  program.host != nullptr
                      ? "avoid the call, or use `plumbline real`"
                      : "avoid the call, or let the node speak the lockstep protocol");
  }
}

}  // namespace plumbline::programs::supervisor
