#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <utility>

#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

bool changes_pause(const Program& program, int signal) {
  return program.host != nullptr && (signal == SIGSTOP || signal == SIGCONT);
}

// `real` is the thread's call with the kernel's ids. It reaches `processes`, or only `receiver`.
void send_signal(Program& program, Thread& thread, const Call& real, int signal_index,
                 const std::vector<ThreadId>& processes, ThreadId receiver = 0) {
  const int signal = real.int_arg(signal_index);
  const bool is_modelled = signal == SIGKILL || changes_pause(program, signal);
  if (!is_modelled &&
      (signal == SIGSTOP || signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU))
    throw refused("kill to pause a process", "let the simulator pause the node");
  // SIGKILL acts even on a stopped thread, so the kernel only checks the call.
  if (thread.attempt(is_modelled ? real.with(signal_index, 0) : real) != 0 || signal == 0) return;
  for (const ThreadId process : processes) {
    if (is_modelled) {
      signal_process(program, process, signal);
    } else if (receiver != 0) {
      program.interrupt(program.threads.at(receiver));
    } else {
      program.interrupt_process(process);
    }
  }
  program.scheduler.wake({Event::kFiles});
}

// The arguments before the signal are ids, and the last of them names the receiver.
void signal_one(Program& program, Thread& thread, Call call, int signal_index, bool is_for_thread) {
  const ThreadId id = call.int_arg(signal_index - 1);
  for (int i = 0; i < signal_index; ++i) call.args[i] = program.real_id(call.int_arg(i));
  std::vector<ThreadId> processes;
  if (program.threads.contains(id)) processes = {program.threads.at(id).process};
  send_signal(program, thread, call, signal_index, processes, is_for_thread ? id : 0);
}

// The program has a session of its own, so its groups have no strangers.
void signal_group(Program& program, Thread& thread, const Call& call) {
  const ThreadId id = -std::max(call.int_arg(0), -INT_MAX);
  if (id == 1) throw refused("kill for all processes", "name one process or one group");
  const pid_t group = id == 0 ? ::getpgid(thread.tid()) : program.real_id(id);
  fail_unless(group > 1, ESRCH);
  std::vector<ThreadId> processes;
  for (const auto& [first, member] : program.threads) {
    if (first == member.process && ::getpgid(member.tid()) == group) processes.push_back(first);
  }
  send_signal(program, thread, call.with(0, -group), 1, processes);
}

}  // namespace

void signal_process(Program& program, ThreadId process, int signal) {
  const pid_t real = program.threads.at(process).tid();
  if (signal == SIGKILL) {
    abandon_mutexes_of_process(program, process);
    return program.end_process(process, program.children.kill(real));
  }
  if (changes_pause(program, signal)) {
    for (auto& [id, thread] : program.threads) {
      if (thread.process != process) continue;
      program.scheduler.set_paused(id, signal == SIGSTOP);
      if (signal == SIGSTOP) program.interrupt_by_stop(thread);
    }
    return;
  }
  ::kill(real, signal);
  program.interrupt_process(process);
  program.scheduler.wake({Event::kFiles});
}

void translate_signal(Program& program, siginfo_t& info) {
  if (info.si_code == SI_TIMER && program.timers.contains(info.si_timerid)) {
    SignalTimer& timer = program.timers.at(info.si_timerid);
    timer.overrun =
        static_cast<int>(std::clamp<Word>(std::exchange(timer.expirations, 0), 1, INT_MAX)) - 1;
    info.si_overrun = timer.overrun;
  } else if (info.si_code == SI_USER && info.si_pid == ::getpid()) {
    info = {.si_signo = info.si_signo, .si_code = SI_KERNEL};
  } else if (info.si_code == SI_USER || info.si_code == SI_TKILL) {
    info.si_pid = program.id_of(info.si_pid);
    // A shell or a job scheduler may pause the whole run.
    if (info.si_pid == 0 && info.si_signo != SIGSTOP && info.si_signo != SIGCONT)
      throw killed_from_outside(info.si_signo);
  } else if (info.si_signo == SIGCHLD && info.si_code > 0) {
    info.si_pid = program.id_of(info.si_pid);
    info.si_utime = info.si_stime = 0;
  }
}

void translate_signal_records(Program& program, const Thread& thread, Word address, Word size) {
  for (Word at = address; at < address + size; at += sizeof(signalfd_siginfo)) {
    auto record = thread.load<signalfd_siginfo>(at);
    const bool is_of_timer = record.ssi_code == SI_TIMER;
    siginfo_t info{.si_signo = static_cast<int>(record.ssi_signo), .si_code = record.ssi_code};
    if (is_of_timer) info.si_timerid = static_cast<int>(record.ssi_tid);
    if (!is_of_timer) info.si_pid = static_cast<pid_t>(record.ssi_pid);
    translate_signal(program, info);
    if (is_of_timer) record.ssi_overrun = info.si_overrun;
    if (!is_of_timer) record.ssi_pid = info.si_pid;
    record.ssi_code = info.si_code;
    record.ssi_utime = record.ssi_stime = 0;
    thread.store(at, record);
  }
}

bool handle_signal_call(Program& program, Thread& thread, const Call& call) {
  switch (call.number) {
    case SYS_kill:
      if (call.int_arg(0) > 0) {
        signal_one(program, thread, call, 1, false);
      } else {
        signal_group(program, thread, call);
      }
      break;
    case SYS_rt_sigqueueinfo: signal_one(program, thread, call, 1, false); break;
    case SYS_tkill: signal_one(program, thread, call, 1, true); break;
    case SYS_tgkill:
    case SYS_rt_tgsigqueueinfo: signal_one(program, thread, call, 2, true); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
