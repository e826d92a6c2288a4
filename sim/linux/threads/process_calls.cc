// Invariants: a process has a thread that has not exited, and only its first thread stays after its
// exit. An id of the program passes through Program::real_id() before the kernel sees it.

#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <sys/prctl.h>
#include <algorithm>
#include <cerrno>
#include <climits>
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

void wait_for_child(Program& program, Thread& thread, Call call) {
  const bool is_wait4 = call.number == SYS_wait4;
  const int index = is_wait4 ? 0 : 1;
  const ThreadId id = std::max(call.int_arg(index), -INT_MAX);
  call.args[index] = id < -1 ? -program.real_id(-id) : program.real_id(id);
  const long result = thread.attempt(call);
  if (result == Tracee::kBlocked)
    return program.scheduler.wait({program.host != nullptr ? Event::kChild : Event::kFiles});
  if (result < 0) return;
  if (result == 0) program.scheduler.count_empty_poll();
  thread.store(call.args[index + 3], rusage{});
  if (is_wait4) {
    thread.answer(program.id_of(static_cast<pid_t>(result)));
  } else if (call.args[2] != 0) {
    auto info = thread.load<siginfo_t>(call.args[2]);
    if (info.si_pid != 0) translate_signal(program, info);
    thread.store(call.args[2], info);
  }
}

// Each argument of these calls, and the result, is an id or 0.
void handle_group_call(Program& program, Thread& thread, const Call& call) {
  const auto real = [&](int index) { return program.real_id(call.int_arg(index)); };
  const auto is_own = [&](int index) {
    return call.int_arg(index) == 0 || call.int_arg(index) == thread.process;
  };
  // Only because of launch() does the first process lead a session, in which these two would fail.
  if (program.is_first_process(thread)) {
    if (call.number == SYS_setsid) return thread.answer(thread.process);
    if (call.number == SYS_setpgid && is_own(0) && is_own(1)) return thread.answer(0);
  }
  const long result = thread.attempt(call.with(0, real(0)).with(1, real(1)));
  if (result > 0) thread.answer(program.id_of(static_cast<pid_t>(result)));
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
void handle_prctl(Thread& thread, const Call& call) {
  constexpr const char* kAdvice = "the supervisor needs that setting for itself";
  switch (call.int_arg(0)) {
    case PR_SET_TSC: throw refused("prctl with PR_SET_TSC", kAdvice);
    case PR_SET_SECCOMP: throw refused("prctl with PR_SET_SECCOMP", kAdvice);
    // Only root could read the memory of a process that is not dumpable.
    case PR_SET_DUMPABLE: thread.settings.dumpable = call.int_arg(1); break;
    case PR_GET_DUMPABLE: return thread.answer(thread.settings.dumpable);
    case PR_SET_PDEATHSIG: thread.death_signal = call.int_arg(1); break;
    case PR_GET_PDEATHSIG: thread.store(call.args[1], thread.death_signal); break;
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
    case SYS_getppid: answer_id(thread.parent); break;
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
    case SYS_prctl: handle_prctl(thread, call); break;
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
