// Invariants:
// - No instruction that reads or writes the flags as a whole runs with the trap flag. That includes
//   `syscall`, so no clone and no signal frame inherits the flag.
// - A Stepper exists whenever a trap can occur, but not during a system call, which may read or
//   change the program's treatment of SIGTRAP.
// - Breakpoints are those of the processor, so the program's code does not change.

#include "sim/linux/threads/walker.h"

#include <sys/ptrace.h>
#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "sim/linux/supervisor/machine_probe.h"
#include "sim/linux/threads/cycle.h"
#include "sim/linux/threads/spin.h"

namespace plumbline::supervisor {
namespace {

constexpr int kStepsOfBreakpoint = 2;  // to set and to clear one
constexpr Word kEndOfUserSpace = (Word{1} << 47) - kPageBytes;

struct Instruction {
  enum Kind {
    kPlain,
    kSystemCall,
    kCall,
    kEndOfLoop,  // a conditional jump backwards
    // It must run without the trap flag: pushf and popf, and a string instruction with `rep`, of
    // which a single step makes only as many rounds as the processor likes.
    kNeedsLeap,
    kUnknown,  // iret, int1, or the last bytes of a mapping
  };
  Kind kind = kPlain;
  int size = 0;  // only of kEndOfLoop and kNeedsLeap
};

Instruction next_instruction(const Tracee& thread) {
  errno = 0;
  Word bytes = ::ptrace(PTRACE_PEEKTEXT, thread.tid(), thread.registers().rip, 0);
  if (errno != 0) return {Instruction::kUnknown};
  const auto byte = [&](int index) { return static_cast<unsigned char>(bytes >> 8 * index); };
  constexpr std::string_view kPrefixes = "\x26\x2e\x36\x3e\x64\x65\x66\x67\xf0\xf2\xf3";
  int size = 1;
  bool repeats = false;
  for (; byte(0) >> 4 == 4 || kPrefixes.find(static_cast<char>(byte(0))) != kPrefixes.npos;
       bytes >>= 8, ++size)
    repeats = repeats || byte(0) >= 0xf2;
  const int code = byte(0);
  if (code == 0x0f && byte(1) == 0x05) return {Instruction::kSystemCall};
  if (code == 0xe8 || (code == 0xff && (byte(1) >> 3 & 7) == 2)) return {Instruction::kCall};
  if (code >> 4 == 7 && byte(1) >= 0x80) return {Instruction::kEndOfLoop, size + 1};
  if (code == 0x0f && byte(1) >> 4 == 8 && byte(5) >= 0x80)
    return {Instruction::kEndOfLoop, size + 5};
  if (code == 0x9c || code == 0x9d || (repeats && code >= 0xa4 && code <= 0xaf))
    return {Instruction::kNeedsLeap, size};
  return {code == 0xcf || code == 0xf1 ? Instruction::kUnknown : Instruction::kPlain};
}

// Each function that moves the thread returns false if the walk has ended early.
class Walker {
 public:
  Walker(Program& program, Thread& thread, std::set<Word>& vain_leaps)
      : program_(program), thread_(thread), vain_leaps_(vain_leaps) {}

  WalkEnd take(const Walk& walk) {
    if (program_.strace) program_.strace->switch_to(thread_.id);
    bool goes_on = finish_call() && run_laps(walk.laps());
    // The library of the clock takes the page for its own while it runs.
    for (int i = 0; goes_on && (i < walk.moves() || is_in_vdso()); ++i)
      goes_on = move(walk.leaps(i));
    return end_;
  }

 private:
  bool is_in_vdso() const { return thread_.registers().rip - thread_.vdso < kPageBytes; }

  bool run_laps(int laps) {
    const Word start = thread_.registers().rip;
    bool goes_on = true;
    for (int i = 0; goes_on && i < laps && !is_in_vdso(); ++i) {
      goes_on = move(/*leaps=*/false);
      if (goes_on && thread_.registers().rip != start && set_breakpoint(start))
        goes_on = run_to(start);
    }
    return goes_on;
  }

  bool move(bool leaps) {
    const Instruction instruction = next_instruction(thread_);
    const Word next = thread_.registers().rip + instruction.size;
    switch (instruction.kind) {
      case Instruction::kPlain: return step();
      case Instruction::kSystemCall: return run_to(0);
      case Instruction::kCall: return step() && (!leaps || !aim_at(return_address()) || leap());
      case Instruction::kEndOfLoop: return leaps && aim_at(next) ? leap() : step();
      case Instruction::kNeedsLeap:
        if (set_breakpoint(next)) return run_to(next);
        break;
      case Instruction::kUnknown: break;
    }
    return give_up();
  }

  bool step() {
    while (!stepper_->advance(1)) {
      const int status = *std::exchange(stepper_->stop, {});
      // The first step after a system call may report only the end of that call.
      if (count_stop(status) != TRAP_BRKPT) return stop(status);
    }
    ++end_.steps;
    return true;
  }

  Word return_address() const {
    return ::ptrace(PTRACE_PEEKDATA, thread_.tid(), thread_.registers().rsp, 0);
  }

  // For a leap that the walk can do without.
  bool aim_at(Word address) {
    target_ = address;
    return !vain_leaps_.contains(address) && set_breakpoint(address);
  }
  bool leap() {
    const bool has_arrived = run_to(target_);
    if (!has_arrived) vain_leaps_.insert(target_);
    return has_arrived;
  }

  bool set_debug_register(int number, Word value) const {
    const std::size_t offset = offsetof(user, u_debugreg) + number * sizeof(Word);
    return ::ptrace(PTRACE_POKEUSER, thread_.tid(), offset, value) == 0;
  }

  bool set_breakpoint(Word address) {
    end_.steps += kStepsOfBreakpoint;
    if (address == 0 || address >= kEndOfUserSpace) return false;
    if (set_debug_register(0, address) && set_debug_register(7, 1)) return true;
    throw cannot_preempt("breakpoints of the processor", kRemedyForBreakpoints);
  }

  // Runs freely to the breakpoint, and clears it. The address 0 stands for the end of the next
  // system call.
  bool run_to(Word breakpoint) {
    bool goes_on = true;
    for (bool has_arrived = false; goes_on && !has_arrived;) {
      thread_.stops_at_all_calls = true;
      const std::optional<int> status = run_to_next_stop(program_, thread_, 0);
      thread_.stops_at_all_calls = false;
      const int cause = status ? count_stop(*status) : 0;
      if (cause == kAtCall) {
        goes_on = make_call();
        has_arrived = breakpoint == 0 && !thread_.will_repeat_call();
      } else if (cause == kAtBreakpoint) {
        has_arrived = true;
      } else {
        goes_on = stop(status);
      }
    }
    if (breakpoint != 0) set_debug_register(7, 0);
    return goes_on;
  }

  // REQUIRES: the thread has stopped before a call, ahead of the filter.
  bool make_call() {
    stepper_.reset();
    const int status = thread_.run_to_result();
    const bool has_returned = count_stop(status) == kAtCall;
    // With --strace, the filter also stops the calls that would otherwise pass.
    const bool passes = thread_.is_before_call() &&
                        (program_.strace ? program_.strace->begin_call(thread_.id, thread_)
                                         : thread_.is_before_watched_call());
    return has_returned || passes ? finish_call() : stop(status);
  }

  // Makes the call that the filter has stopped, unless it has a result already.
  bool finish_call() {
    if (thread_.is_before_call() || thread_.is_answered_as_made()) {
      const int status = thread_.run_to_result();
      if (!WIFSTOPPED(status) || status >> 16 != 0) return stop(status);
    }
    if (program_.strace) program_.strace->take_result(thread_.id, thread_, 0);
    return stepper_.emplace(thread_).advance(0) || give_up();
  }

  // Returns the si_code of a stop by SIGTRAP, and otherwise 0. The program's own have other codes.
  int count_stop(int status) {
    ++end_.steps;
    siginfo_t info{};
    if (WIFSTOPPED(status) && status >> 8 == SIGTRAP)
      ::ptrace(PTRACE_GETSIGINFO, thread_.tid(), 0, &info);
    return info.si_code;
  }
  static constexpr int kAtCall = SIGTRAP;  // the code before and after a system call
  static constexpr int kAtBreakpoint = 4;  // TRAP_HWBKPT, which glibc 2.28 lacks

  bool give_up() {
    end_.kind = WalkEnd::kGaveUp;
    return false;
  }
  bool stop(std::optional<int> status) {
    end_.kind = WalkEnd::kStopped;
    end_.stop = status;
    return false;
  }

  Program& program_;
  Thread& thread_;
  std::set<Word>& vain_leaps_;
  std::optional<Stepper> stepper_;
  Word target_ = 0;
  WalkEnd end_;
};

}  // namespace

Stopped cannot_preempt(const std::string& lack, const std::string& remedy) {
  return {"cannot-trace", "the fault preempt needs " + lack + ", which this machine lacks; " +
                              remedy + ", or name other faults with --faults"};
}

// After EINTR, a call such as ppoll has yet to put back the mask that it had replaced.
bool can_walk(const Thread& thread) {
  return !thread.will_repeat_call() && static_cast<long>(thread.registers().rax) != -EINTR;
}

WalkEnd take_walk(Program& program, Thread& thread, const Walk& walk, std::set<Word>& vain_leaps) {
  return Walker(program, thread, vain_leaps).take(walk);
}

}  // namespace plumbline::supervisor
