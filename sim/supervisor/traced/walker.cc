// Invariants:
// - No instruction that reads or writes the flags as a whole runs with the trap flag. That includes
//   `syscall`, so no clone and no signal frame inherits the flag.
// - SIGTRAP is not blocked when a trap occurs, because the kernel would then unblock it and remove
//   its handler. The program has its own mask in each system call, and after the walk.
// - Breakpoints are those of the processor, so the program's code does not change.

#include "sim/supervisor/traced/walker.h"

#include <sys/ptrace.h>
#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <cstddef>
#include <string_view>
#include <utility>

#include "sim/supervisor/traced/spin.h"

namespace plumbline::programs::supervisor {
namespace {

constexpr int kStepsOfBreakpoint = 2;  // to set and to clear one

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
  Walker(Program& program, Thread& thread) : program_(program), thread_(thread) {}

  WalkEnd take(const Walk& walk) {
    if (program_.strace) program_.strace->switch_to(thread_.id);
    bool goes_on = finish_call();
    // The library of the clock takes the page for its own while it runs.
    for (int i = 0; goes_on && (i < walk.moves() || is_in_vdso()); ++i)
      goes_on = move(walk.leaps(i));
    restore_mask();
    return end_;
  }

 private:
  bool is_in_vdso() const { return thread_.registers().rip - thread_.vdso < kPageBytes; }

  bool move(bool leaps) {
    const Instruction instruction = next_instruction(thread_);
    const Word next = thread_.registers().rip + instruction.size;
    switch (instruction.kind) {
      case Instruction::kPlain: return step();
      case Instruction::kSystemCall: return run_to(0);
      case Instruction::kCall:
        return step() && (!leaps || leap_to(::ptrace(PTRACE_PEEKDATA, thread_.tid(),
                                                     thread_.registers().rsp, 0)));
      case Instruction::kEndOfLoop: return leaps ? leap_to(next) : step();
      case Instruction::kNeedsLeap:
        if (set_breakpoint(next)) return run_to(next);
        break;
      case Instruction::kUnknown: break;
    }
    end_.kind = WalkEnd::kGaveUp;
    return false;
  }

  bool step() {
    for (;;) {
      const int status = thread_.step();
      const int cause = count_stop(status);
      if (cause == TRAP_TRACE) return true;
      // The first step after a system call may report only the end of that call.
      if (cause != TRAP_BRKPT && status >> 16 != PTRACE_EVENT_STOP) return stop(status);
    }
  }

  // On a machine without breakpoints, the walk goes on by single steps.
  bool leap_to(Word address) { return !set_breakpoint(address) || run_to(address); }

  bool set_debug_register(int number, Word value) const {
    const std::size_t offset = offsetof(user, u_debugreg) + number * sizeof(Word);
    return ::ptrace(PTRACE_POKEUSER, thread_.tid(), offset, value) == 0;
  }

  bool set_breakpoint(Word address) {
    end_.steps += kStepsOfBreakpoint;
    return address != 0 && set_debug_register(0, address) && set_debug_register(7, 1);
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
      } else if (cause == TRAP_HWBKPT) {
        has_arrived = true;
      } else if (!status || *status >> 16 != PTRACE_EVENT_STOP) {
        goes_on = stop(status);
      }
    }
    if (breakpoint != 0) set_debug_register(7, 0);
    return goes_on;
  }

  // REQUIRES: the thread has stopped before a call, ahead of the filter.
  bool make_call() {
    restore_mask();
    const int status = thread_.run_to_result();
    const bool has_returned = count_stop(status) == kAtCall;
    // With --strace, the filter also stops the calls that would otherwise pass.
    const bool passes = thread_.is_before_call() && program_.strace &&
                        program_.strace->begin_call(thread_.id, thread_);
    return has_returned || passes ? finish_call() : stop(status);
  }

  // Makes the call that the filter has stopped, unless it has a result already.
  bool finish_call() {
    if (thread_.is_before_call()) {
      const int status = thread_.run_to_result();
      if (!WIFSTOPPED(status) || status >> 16 != 0) return stop(status);
    }
    if (program_.strace) program_.strace->take_result(thread_.id, thread_, 0);
    unblock_trap();
    return true;
  }

  void unblock_trap() {
    constexpr Word kTrap = Word{1} << (SIGTRAP - 1);
    Word mask = 0;
    ::ptrace(PTRACE_GETSIGMASK, thread_.tid(), sizeof mask, &mask);
    if ((mask & kTrap) == 0) return;
    own_mask_ = mask;
    set_mask(mask & ~kTrap);
  }
  void restore_mask() {
    if (own_mask_) set_mask(*std::exchange(own_mask_, {}));
  }
  void set_mask(Word mask) const { ::ptrace(PTRACE_SETSIGMASK, thread_.tid(), sizeof mask, &mask); }

  // Returns the si_code of a stop by SIGTRAP, and otherwise 0. The program's own have other codes.
  int count_stop(int status) {
    // An interrupt that comes at a real time must not change the budget.
    if (status >> 16 != PTRACE_EVENT_STOP) ++end_.steps;
    siginfo_t info{};
    if (WIFSTOPPED(status) && status >> 8 == SIGTRAP)
      ::ptrace(PTRACE_GETSIGINFO, thread_.tid(), 0, &info);
    return info.si_code;
  }
  static constexpr int kAtCall = SIGTRAP;  // the code before and after a system call

  bool stop(std::optional<int> status) {
    end_.kind = WalkEnd::kStopped;
    end_.stop = status;
    return false;
  }

  Program& program_;
  Thread& thread_;
  std::optional<Word> own_mask_;  // if it differs from the kernel's
  WalkEnd end_;
};

}  // namespace

// After EINTR, a call such as ppoll has yet to put back the mask that it had replaced.
bool can_walk(const Thread& thread) {
  constexpr Word kTrapFlag = 0x100;
  const user_regs_struct& registers = thread.registers();
  return !thread.will_repeat_call() && static_cast<long>(registers.rax) != -EINTR &&
         (registers.eflags & kTrapFlag) == 0;
}

WalkEnd take_walk(Program& program, Thread& thread, const Walk& walk) {
  return Walker(program, thread).take(walk);
}

}  // namespace plumbline::programs::supervisor
