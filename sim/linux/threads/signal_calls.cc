#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <utility>

#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

// Only the kernel may send a signal with the code CLD_EXITED. So the end of a child travels with
// this code, which no program sees on Linux, and with the status as its value.
constexpr int kCodeOfNotice = -7;  // SI_DETHREAD

bool changes_pause(const Program& program, int signal) {
  return program.host != nullptr && (signal == SIGSTOP || signal == SIGCONT);
}

bool may_signal(const Program& program, const Thread& sender, ThreadId receiver, int signal) {
  if (!program.threads.contains(receiver) || is_privileged(sender)) return true;
  const Thread& other = program.threads.at(receiver);
  const Identity from = sender.settings.user, to = other.settings.user;
  const auto session = [&](const Thread& one) { return program.family.at(one.process).session; };
  return other.process == sender.process || from.real == to.real || from.real == to.saved ||
         from.effective == to.real || from.effective == to.saved ||
         (signal == SIGCONT && session(sender) == session(other));
}

// Sends the signal to `processes`, or only to their thread `receiver`. `calls` do that with the
// kernel's ids. There are none if only zombies get the signal.
void send_signal(Program& program, Thread& thread, const std::vector<Call>& calls, int signal_index,
                 const std::vector<ThreadId>& processes, ThreadId receiver = 0) {
  const int signal = thread.call().int_arg(signal_index);
  const bool is_modelled = signal == SIGKILL || changes_pause(program, signal);
  if (!is_modelled &&
      (signal == SIGSTOP || signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU))
    throw refused("kill to pause a process", "let the simulator pause the node");
  long result = signal >= 0 && signal < NSIG ? 0 : -EINVAL;
  if (calls.empty()) thread.answer(result);
  for (const Call& call : calls) {
    // SIGKILL acts even on a stopped thread, so the kernel only checks the call.
    const Call made = is_modelled ? call.with(signal_index, 0) : call;
    result = thread.is_before_call() ? thread.attempt(made) : thread.attempt_next(made);
  }
  if (result != 0 || signal == 0) return;
  for (const ThreadId named : processes) {
    if (named == Family::kInit && is_modelled && signal != SIGCONT) continue;
    const ThreadId process = program.process_named(named);
    if (!program.threads.contains(process)) continue;  // it has ended with its container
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
  const ThreadId named = call.int_arg(signal_index - 1), id = program.process_named(named);
  if (program.family.is_zombie(id) && call.int_arg(0) == id)
    return send_signal(program, thread, {}, signal_index, {});
  fail_unless(may_signal(program, thread, id, call.int_arg(signal_index)), EPERM);
  for (int i = 0; i < signal_index; ++i)
    call.args[i] = program.real_id(program.process_named(call.int_arg(i)));
  std::vector<ThreadId> processes;
  if (program.threads.contains(id))
    processes = {named != id ? named : program.threads.at(id).process};
  send_signal(program, thread, {call}, signal_index, processes, is_for_thread ? id : 0);
}

void signal_group(Program& program, Thread& thread, const Call& call) {
  const ThreadId id = -std::max(call.int_arg(0), -INT_MAX);
  if (id == 1 && program.server == 0)
    throw refused("kill for all processes", "name one process or one group");
  std::vector<ThreadId> members =
      program.family.members_of_group(id == 0 ? program.family.at(thread.process).group : id);
  if (id == 1) members.clear();
  for (const auto& [other, one] : program.threads) {
    if (id == 1 && other == one.process && other != thread.process && other != Family::kInit)
      members.push_back(other);
  }
  const auto is_denied = [&](ThreadId one) {
    return !may_signal(program, thread, one, call.int_arg(1));
  };
  fail_unless(std::erase_if(members, is_denied) == 0 || !members.empty(), EPERM);
  if (members.empty()) return signal_one(program, thread, call.with(0, INT_MAX), 1, false);
  std::vector<ThreadId> processes;
  std::vector<Call> calls;
  for (const ThreadId member : members) {
    if (program.family.is_zombie(member)) continue;
    processes.push_back(member);
    calls.push_back(call.with(0, program.real_id(member)));
  }
  send_signal(program, thread, calls, 1, processes);
}

}  // namespace

void signal_process(Program& program, ThreadId process, int signal) {
  const pid_t real = program.threads.at(process).tid();
  if (signal == SIGKILL) {
    program.count_cpu_time(process);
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

void send_notice(const Program& program, const Family::Notice& notice) {
  siginfo_t info{.si_signo = notice.signal, .si_code = kCodeOfNotice};
  info.si_pid = notice.child;
  info.si_int = notice.status;
  ::syscall(SYS_rt_sigqueueinfo, program.real_id(notice.parent), notice.signal, &info);
}

void describe_end(const Program& program, siginfo_t& info, ThreadId child, int status) {
  info.si_code = WIFEXITED(status) ? CLD_EXITED : WCOREDUMP(status) ? CLD_DUMPED : CLD_KILLED;
  info.si_pid = child;
  info.si_uid = program.user_of(child);
  info.si_status = WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status);
  info.si_utime = info.si_stime = 0;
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
    info.si_uid = program.user_of(info.si_pid);
    // A shell or a job scheduler may pause the whole run.
    if (info.si_pid == 0 && info.si_signo != SIGSTOP && info.si_signo != SIGCONT)
      throw killed_from_outside(info.si_signo);
  } else if (info.si_code == kCodeOfNotice) {
    describe_end(program, info, info.si_pid, info.si_int);
  }
}

void translate_signal_records(Program& program, const Thread& thread, Word address, Word size) {
  for (Word at = address; at < address + size; at += sizeof(signalfd_siginfo)) {
    auto record = thread.load<signalfd_siginfo>(at);
    const bool is_of_timer = record.ssi_code == SI_TIMER;
    siginfo_t info{.si_signo = static_cast<int>(record.ssi_signo), .si_code = record.ssi_code};
    if (is_of_timer) info.si_timerid = static_cast<int>(record.ssi_tid);
    if (!is_of_timer) info.si_pid = static_cast<pid_t>(record.ssi_pid);
    info.si_int = record.ssi_int;
    translate_signal(program, info);
    if (record.ssi_code == kCodeOfNotice)
      record = {
          .ssi_signo = record.ssi_signo, .ssi_uid = info.si_uid, .ssi_status = info.si_status};
    if (is_of_timer) record.ssi_overrun = info.si_overrun;
    if (info.si_code == SI_USER || info.si_code == SI_TKILL) record.ssi_uid = info.si_uid;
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
