#include "scenarios/programs/supervisor/traced/program.h"

#include <fmt/format.h>
#include <sched.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/programs/supervisor/traced/calls.h"
#include "scenarios/programs/supervisor/traced/launch.h"

namespace plumbline::programs::supervisor {

Program::Program(const std::vector<std::string>& command, const Step& init,
                 std::chrono::milliseconds hang_after)
    : children(hang_after), salt_(combine(hash_name(init.dest), init.start)) {
  // Linux has no ids this large, so an id of the program never names a real process.
  constexpr ThreadId kIdMin = 5'000'000;
  scheduler.set_seed(combine(salt_, init.seed.value_or(0)));
  const ThreadId id = first_id_ = last_id_ = kIdMin + static_cast<int>(scheduler.draw() % kIdMin);
  const Tracee first = launch(command, streams.ends_of_program(), children);
  real_pids[id] = first.tid();
  scheduler.add(id);
  on_exec(threads.emplace(id, Thread{first, id, id}).first->second);
}

void Program::run(const Step& step) {
  children.begin_step();
  if (step.seed) scheduler.set_seed(combine(salt_, *step.seed));
  scheduler.advance_to(step.now_ns);
  wall_offset = step.wall_ns - step.now_ns;
  streams.add_input(step.message);
  fire_timers();
  for (;;) {
    if (streams.feed_input()) {
      scheduler.wake({Event::kInput});
      scheduler.wake({Event::kFiles});
    }
    const std::optional<ThreadId> id = scheduler.next();
    if (!id) return children.end_step();
    run_thread(threads.at(*id));
  }
}

std::optional<Nanos> Program::next_deadline() const {
  std::optional<Nanos> first = scheduler.next_deadline();
  for (const auto& [id, timer] : timers) {
    if (timer.deadline && (!first || timer.deadline < first)) first = timer.deadline;
  }
  return first;
}

void Program::fire_timers() {
  for (auto& [id, timer] : timers) {
    if (!timer.deadline || timer.deadline > scheduler.now()) continue;
    timer.deadline.reset();
    if (timer.interval > 0) timer.deadline = scheduler.now() + timer.interval;
    ::kill(real_pids.at(timer.process), timer.signal);
    interrupt_process(timer.process);
    scheduler.wake({Event::kFiles});
  }
}

void Program::run_thread(Thread& thread) {
  try {
    if (thread.on_wake) std::exchange(thread.on_wake, {})(scheduler.woken_by(thread.id));
    const int status = thread.run(std::exchange(thread.signal, 0));
    if (!WIFSTOPPED(status)) {
      const bool is_first = thread.id == thread.process;
      return end_process(thread.process,
                         is_first ? status : children.wait(real_pids.at(thread.process)));
    }
    switch (status >> 16) {
      case PTRACE_EVENT_SECCOMP: return on_call(thread);
      case PTRACE_EVENT_CLONE:
      case PTRACE_EVENT_FORK: return on_clone(thread, false);
      case PTRACE_EVENT_VFORK: return on_clone(thread, true);
      case PTRACE_EVENT_EXEC: return on_exec(thread);
      case PTRACE_EVENT_STOP: return;
      default: return on_signal(thread, WSTOPSIG(status));
    }
  } catch (const BadAddress&) {
    thread.answer(-EFAULT);
  }
}

void Program::on_call(Thread& thread) {
  if (!std::exchange(thread.traps_cpuid, true)) return trap_cpuid(thread);
  const Call call = thread.call();
  for (const auto handle :
       {handle_time_call, handle_file_call, handle_process_call, handle_machine_call}) {
    if (handle(*this, thread, call)) return;
  }
  refuse_call(*this, thread, call);
}

void Program::on_clone(Thread& thread, bool is_vfork) {
  unsigned long message = 0;
  ::ptrace(PTRACE_GETEVENTMSG, thread.tid(), 0, &message);
  const auto tid = static_cast<pid_t>(message);
  const Call call = thread.call();
  const Word flags = call.number == SYS_clone ? call.args[0] : 0;
  const ThreadId id = ++last_id_;
  Thread child{{children, tid}, id, thread.process, thread.parent};
  if ((flags & CLONE_THREAD) == 0) {
    child.process = id;
    child.parent = thread.process;
    real_pids[id] = tid;
    children.add(tid);
  }
  children.wait(tid);
  if (flags & CLONE_PARENT_SETTID) thread.store(call.args[2], id);
  if (flags & CLONE_CHILD_SETTID) child.store(call.args[3], id);
  if (flags & CLONE_CHILD_CLEARTID) child.clear_at_exit = call.args[3];
  threads.emplace(id, child);
  scheduler.add(id);
  scheduler.yield();
  if (is_vfork) scheduler.wait({Event::kExec, id});
  thread.is_in_vfork = is_vfork;
  thread.on_wake = [&thread, id](WokenBy) {
    thread.is_in_vfork = false;
    thread.finish();
    thread.answer(id);
  };
}

void Program::on_exec(Thread& thread) {
  clear_process(thread.process);
  thread.clear_at_exit = 0;
  thread.traps_cpuid = false;
  prepare_executable(*this, thread);

  scheduler.wake({Event::kExec, thread.process});
  scheduler.wake({Event::kFiles});
}

void Program::on_signal(Thread& thread, int signal) {
  siginfo_t info{};
  ::ptrace(PTRACE_GETSIGINFO, thread.tid(), 0, &info);
  if (signal == SIGSEGV && info.si_code == SI_KERNEL && emulate_instruction(*this, thread)) return;
  if (signal == SIGCHLD || info.si_code == SI_USER || info.si_code == SI_TKILL) {
    info.si_pid = id_of(info.si_pid);
    info.si_utime = info.si_stime = 0;
    ::ptrace(PTRACE_SETSIGINFO, thread.tid(), 0, &info);
  }
  // After a handler the thread does not repeat its poll, and the next poll has its own timeout.
  if (thread.poll_deadline && thread.has_handler(signal)) thread.poll_deadline.reset();
  thread.signal = signal;
}

void Program::remove_thread(ThreadId id) {
  children.forget(threads.at(id).tid());
  scheduler.remove(id);
  threads.erase(id);
}

void Program::clear_process(ThreadId process) {
  std::erase_if(timers, [&](const auto& timer) { return timer.second.process == process; });
  for (auto next = threads.upper_bound(process); next != threads.end();) {
    const Thread& thread = (next++)->second;
    if (thread.process == process) remove_thread(thread.id);
  }
}

void Program::end_process(ThreadId process, int status) {
  if (process == first_id_) {
    throw Stopped{"exit",
                  WIFEXITED(status)
                      ? fmt::format("the program exited with status {}", WEXITSTATUS(status))
                      : fmt::format("the program was killed by signal {} ({})", WTERMSIG(status),
                                    ::strsignal(WTERMSIG(status)))};
  }
  const ThreadId parent = threads.at(process).parent;
  clear_process(process);
  remove_thread(process);
  interrupt_process(parent);
  scheduler.wake({Event::kExec, process});
  scheduler.wake({Event::kFiles});
}

bool Program::interrupt(const Thread& thread) {
  if (thread.is_in_vfork || thread.has_exited || !thread.has_signal()) return false;
  scheduler.interrupt(thread.id);
  return true;
}

void Program::interrupt_process(ThreadId process) {
  for (const auto& [id, thread] : threads) {
    if (thread.process == process && interrupt(thread)) return;
  }
}

ThreadId Program::id_of(pid_t process) const {
  for (auto newest = real_pids.rbegin(); newest != real_pids.rend(); ++newest) {
    if (newest->second == process) return newest->first;
  }
  return 0;
}

}  // namespace plumbline::programs::supervisor
