// Invariants: a process has a thread that has not exited, and only its first thread stays after its
// exit. An id of the program passes through Program::real_id() before the kernel sees it.
// Parents, groups and sessions are those of Program::family, never those of the kernel.

#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

#include "nodes/base/assert.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

void exit_thread(Program& program, Thread& thread) {
  abandon_futexes(program, thread);
  program.scheduler.make_call_instant();
  int alive = 0;
  for (const auto& [id, other] : program.threads) {
    PLUMB_ASSERT(!other.has_exited || id == other.process);
    alive += other.process == thread.process && !other.has_exited;
  }
  PLUMB_ASSERT(alive >= 1);
  if (alive == 1) {
    program.count_cpu_time(thread.process);
    thread.change_registers().orig_rax = SYS_exit_group;
    return;
  }
  if (thread.id == thread.process) {
    // The kernel would report this exit only with that of the process, so the thread stays stopped.
    thread.store(thread.clear_at_exit, 0);
    thread.has_exited = true;
    return program.scheduler.wait({});
  }
  thread.run();
  program.remove_thread(thread.id);
}

// REQUIRES: the kernel has accepted the arguments.
Family::Selector selector_of(const Call& call, ThreadId own_group) {
  if (call.number == SYS_wait4) {
    const ThreadId id = call.int_arg(0);
    const ThreadId group = id == 0 ? own_group : id < -1 ? -id : 0;
    return {std::max(id, 0), group, call.int_arg(2) | WEXITED};
  }
  const ThreadId id = call.int_arg(1);
  Family::Selector selector{.options = call.int_arg(3)};
  if (call.int_arg(0) == P_PID) selector.process = id;
  if (call.int_arg(0) == P_PGID) selector.group = id == 0 ? own_group : id;
  return selector;
}

void wait_for_child(Program& program, Thread& thread, const Call& call) {
  // The kernel knows no child. It checks the arguments, and clears the result of waitid.
  if (thread.attempt(call) != -ECHILD) return;
  const Family::Selector selector = selector_of(call, program.family.at(thread.process).group);
  const Family::Found found = program.family.wait(thread.process, thread.id, selector);
  if (!found.has_child) return;
  if (found.zombie == 0 && (selector.options & WNOHANG) == 0) {
    thread.repeat_unless_interrupted();
    return program.scheduler.wait({program.host != nullptr ? Event::kChild : Event::kFiles});
  }
  const bool is_wait4 = call.number == SYS_wait4;
  const ThreadId result = is_wait4 ? found.zombie : 0;
  if (result == 0) program.scheduler.count_empty_poll();
  thread.answer(result);
  thread.store(call.args[is_wait4 ? 3 : 4], rusage{});
  if (found.zombie == 0) return;
  if (is_wait4) return thread.store(call.args[1], found.status);
  if (call.args[2] == 0) return;
  auto info = thread.load<siginfo_t>(call.args[2]);
  info.si_signo = SIGCHLD;
  describe_end(program, info, found.zombie, found.status);
  thread.store(call.args[2], info);
}

long answer_group_call(Program& program, const Thread& thread, const Call& call) {
  Family& family = program.family;
  if (call.number == SYS_setsid)
    return family.start_session(thread.process) == 0 ? thread.process : -EPERM;
  const ThreadId named = call.number == SYS_getpgrp ? 0 : call.int_arg(0);
  const ThreadId id = named == 0 ? thread.process : named;
  const ThreadId process = program.threads.contains(id) ? program.threads.at(id).process : id;
  if (call.number == SYS_setpgid) {
    if (process != id) return -EINVAL;
    return -family.set_group(thread.process, id, call.int_arg(1) == 0 ? id : call.int_arg(1));
  }
  if (!family.contains(process)) return -ESRCH;
  return call.number == SYS_getsid ? family.at(process).session : family.at(process).group;
}

void handle_group_call(Program& program, Thread& thread, const Call& call) {
  const auto is_own = [&](int index) {
    return call.int_arg(index) == 0 || call.int_arg(index) == thread.process;
  };
  // The first process leads a session without having asked for it, in which these two would fail.
  if (program.is_first_process(thread)) {
    if (call.number == SYS_setsid) return thread.answer(thread.process);
    if (call.number == SYS_setpgid && is_own(0) && is_own(1)) return thread.answer(0);
  }
  thread.answer(answer_group_call(program, thread, call));
}

void handle_capabilities(Program& program, Thread& thread, const Call& call) {
  const Word address = call.args[0] + sizeof(int);  // the header has a version and an id
  const auto id = thread.load<ThreadId>(address);
  if (id == 0) return;
  thread.store(address, program.real_id(id));
  thread.attempt(call);
  thread.store(address, id);
}

// The other options concern only the process itself, and neither time nor tracing.
void handle_prctl(Program& program, Thread& thread, const Call& call) {
  constexpr const char* kAdvice = "the supervisor needs that setting for itself";
  switch (call.int_arg(0)) {
    case PR_SET_TSC: throw refused("prctl with PR_SET_TSC", kAdvice);
    case PR_SET_SECCOMP: throw refused("prctl with PR_SET_SECCOMP", kAdvice);
    // Only root could read the memory of a process that is not dumpable.
    case PR_SET_DUMPABLE: thread.settings.dumpable = call.int_arg(1); break;
    case PR_GET_DUMPABLE: return thread.answer(thread.settings.dumpable);
    case PR_SET_PDEATHSIG: thread.death_signal = call.int_arg(1); break;
    case PR_GET_PDEATHSIG: thread.store(call.args[1], thread.death_signal); break;
    case PR_SET_CHILD_SUBREAPER:
      program.family.set_subreaper(thread.process, call.args[1] != 0);
      return thread.answer(0);
    case PR_GET_CHILD_SUBREAPER:
      fail_unless(call.args[1] != 0, EFAULT);
      thread.store<int>(call.args[1], program.family.at(thread.process).is_subreaper);
      return thread.answer(0);
    case PR_SET_THP_DISABLE:  // the machine has no huge pages
    case PR_SET_PTRACER: break;
    default: return;
  }
  thread.answer(0);
}

}  // namespace

void translate_id_at(const Program& program, const Thread& thread, Word address) {
  if (const ThreadId id = program.id_of(thread.load<pid_t>(address))) thread.store(address, id);
}

bool handle_process_call(Program& program, Thread& thread, const Call& call) {
  const auto answer_id = [&](ThreadId id) {
    thread.answer(id);
    program.scheduler.count_glance();
  };
  switch (call.number) {
    case SYS_getpid: answer_id(thread.process); break;
    case SYS_getppid: answer_id(program.family.at(thread.process).parent); break;
    case SYS_gettid: answer_id(thread.id); break;
    case SYS_getpgrp:
    case SYS_getpgid:
    case SYS_setpgid:
    case SYS_getsid:
    case SYS_setsid: handle_group_call(program, thread, call); break;
    case SYS_get_robust_list:
      if (call.int_arg(0) != 0) thread.attempt(call.with(0, program.real_id(call.int_arg(0))));
      break;
    case SYS_capget:
    case SYS_capset: handle_capabilities(program, thread, call); break;
    case SYS_prctl: handle_prctl(program, thread, call); break;
    case SYS_set_tid_address:
      thread.clear_at_exit = call.args[0];
      thread.attempt(call);
      thread.answer(thread.id);
      break;
    case SYS_execve:
    case SYS_execveat:
      if (thread.id != thread.process)
        throw refused("execve in a thread", "call it in the main thread");
      break;
    case SYS_exit: exit_thread(program, thread); break;
    case SYS_exit_group:
      note_exit(program, thread, call.int_arg(0));
      program.count_cpu_time(thread.process);
      abandon_mutexes_of_process(program, thread.process);
      program.scheduler.make_call_instant();
      break;
    case SYS_wait4:
    case SYS_waitid: wait_for_child(program, thread, call); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
