#include "sim/linux/debug/crash.h"

#include <fmt/format.h>
#include <sys/wait.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/debug/call_text.h"
#include "sim/linux/debug/core_dumper.h"
#include "sim/linux/debug/stacks.h"
#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {
namespace {

constexpr std::size_t kFaultsKept = 4;  // a handler may crash too
constexpr Nanos kCommandEndsWithin = kSecond;

bool is_fault(int signal) {
  return signal == SIGSEGV || signal == SIGBUS || signal == SIGFPE || signal == SIGILL ||
         signal == SIGABRT || signal == SIGTRAP || signal == SIGSYS;
}

// These end other processes of a script as a matter of course, and stacks take time.
bool may_end_first_process(int signal) {
  return signal == SIGPIPE || signal == SIGXFSZ || signal == SIGALRM || signal == SIGUSR1 ||
         signal == SIGUSR2 || signal == SIGQUIT;
}

// A handler returns to this code: mov $SYS_rt_sigreturn, %rax; syscall
bool ends_handler(const Thread& thread, Word address) {
  try {
    return thread.load<Word>(address) == 0x0f00'0000'0fc0'c748;
  } catch (const BadAddress&) {
    return false;
  }
}

// After a jump to nowhere, the unwinding ends at the frame of the signal.
const Fault* find_fault_in_handler(Program& program, const Thread& thread) {
  if (thread.faults.empty()) return nullptr;
  const std::vector<symbols::Resumption> stack = unwind(program, thread, thread.registers());
  for (const Fault& fault : thread.faults) {
    const bool is_wild = fault.info.si_signo == SIGSEGV &&
                         reinterpret_cast<Word>(fault.info.si_addr) == fault.registers.rip;
    const auto has_interrupted = [&](const symbols::Resumption& one) {
      if (is_wild) return ends_handler(thread, one.address);
      return !one.follows_call && one.address == fault.registers.rip;
    };
    if (std::any_of(stack.begin() + 1, stack.end(), has_interrupted)) return &fault;
  }
  return nullptr;
}

// The process is about to end because of this fault of `thread`.
void keep_crash(Program& program, const Thread& thread, const Fault& fault) {
  const int signal = fault.info.si_signo;
  frames::Stack stack{title_of(thread), "got " + name_of_signal(signal),
                      frames_of(program, thread, fault.registers), name_of_signal(signal)};
  const bool has_address = fault.info.si_code > 0 && fault.info.si_code != SI_KERNEL;
  if (has_address && (signal == SIGSEGV || signal == SIGBUS))
    stack.state += fmt::format(" at address {}", fault.info.si_addr);
  program.crashes[thread.command] = {std::move(stack), program.scheduler.now(), thread.process};
}

// A handler may also wake another thread, which then ends the process.
const Fault* blame_handled_fault(Program& program, const Thread& last) {
  std::vector<const Thread*> threads = {&last};
  for (const auto& [id, thread] : program.threads) {
    if (thread.process == last.process && id != last.id) threads.push_back(&thread);
  }
  for (const Thread* const thread : threads) {
    if (const Fault* const fault = find_fault_in_handler(program, *thread)) {
      keep_crash(program, *thread, *fault);
      return fault;
    }
  }
  return nullptr;
}

}  // namespace

void note_signal(Program& program, Thread& thread, const siginfo_t& info) {
  const int signal = info.si_signo;
  if (!is_fault(signal) && !(may_end_first_process(signal) && program.is_first_process(thread)))
    return;
  if (program.dump) return;
  const Fault fault{info, thread.registers()};
  if (thread.is_fatal(signal)) {
    if (blame_handled_fault(program, thread) == nullptr) keep_crash(program, thread, fault);
  } else if (is_fault(signal)) {
    if (thread.faults.size() == kFaultsKept) thread.faults.erase(thread.faults.begin());
    thread.faults.push_back(fault);
  }
}

void note_exit(Program& program, Thread& thread, int code) {
  if (code == 0 || program.dump) return;
  const Fault* const fault = blame_handled_fault(program, thread);
  if (fault != nullptr && program.cores->is_ordered())
    program.cores->dump_crash(program, thread, fault->info);
}

frames::Stacks crash_of_command(const Program& program, std::uint64_t command, int status) {
  const auto crash = program.crashes.find(command);
  if (status == 0 || crash == program.crashes.end() ||
      program.scheduler.now() > crash->second.at + kCommandEndsWithin)
    return {};
  return {crash->second.stack};
}

std::optional<frames::Stacks> crash_of_child(const Program& program, const Thread& process,
                                             int status) {
  const auto crash = program.crashes.find(process.command);
  if (crash != program.crashes.end() && crash->second.process == process.id)
    return frames::Stacks{crash->second.stack};
  if (WIFSIGNALED(status) && is_fault(WTERMSIG(status))) return frames::Stacks();
  return std::nullopt;
}

}  // namespace plumbline::supervisor
