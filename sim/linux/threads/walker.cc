// Invariants:
// - No system call, and no instruction that shows the flags, runs with the trap flag. So no clone
//   and no signal frame inherits it.
// - A leap costs nothing when it goes on after a stop that is no site, such as a lookup.

#include "sim/linux/threads/walker.h"

#include <sys/ptrace.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/base/hash.h"
#include "sim/linux/debug/symbols/instructions.h"
#include "sim/linux/supervisor/machine_probe.h"
#include "sim/linux/threads/cycle.h"
#include "sim/linux/threads/program.h"
#include "sim/linux/threads/spin.h"

namespace plumbline::supervisor {
namespace {

constexpr std::int64_t kStepsOfLeap = 3;
// The start of a runtime may have used up the budget before the threads of a test begin.
constexpr std::int64_t kOverdraft = 6'000;
// A thread of a test may be so short that its first walk can follow all of it. The next few walks
// are each half as long and half as likely.
constexpr std::int64_t kStepsOfFirstWalk = 3'072;
constexpr int kHalvingsMax = 4;
constexpr int kCallsOfLeap = 48;
constexpr Word kFramesInReach = 2 * kPageBytes;

int code_of_trap(const Tracee& thread, int status) {
  siginfo_t info{};
  if (status == W_STOPCODE(SIGTRAP)) ::ptrace(PTRACE_GETSIGINFO, thread.tid(), 0, &info);
  return info.si_code;
}

bool is_after_branch(const Tracee& thread, Word address) {
  const Word word = ::ptrace(PTRACE_PEEKTEXT, thread.tid(), address - sizeof(Word), 0);
  for (std::string_view code(reinterpret_cast<const char*>(&word), sizeof word); !code.empty();
       code.remove_prefix(1)) {
    const std::optional<symbols::Instruction> one = symbols::decode_instruction(code);
    if (one && one->is_branch && one->size == code.size()) return true;
  }
  return false;
}

// The innermost return address in generated code, or 0. Unless it is at the top of the stack, it
// may be left from an earlier call. A leap there is then in vain.
Word return_to_generated_code(const Thread& thread) try {
  const Word top = thread.registers().rsp / sizeof(Word) * sizeof(Word);
  for (Word at = top; at < top + kFramesInReach; at += kPageBytes - at % kPageBytes) {
    std::array<Word, kPageBytes / sizeof(Word)> words{};
    thread.read(at, words.data(), kPageBytes - at % kPageBytes);
    for (const Word word : words) {
      if (thread.breakpoints->generated.contains(word) && is_after_branch(thread, word))
        return word;
    }
  }
  return 0;
} catch (const BadAddress&) {
  return 0;
}

// With the address 0, it clears the breakpoint.
void set_breakpoint_of_processor(const Tracee& thread, Word address) {
  const auto set = [&](int number, Word value) {
    const std::size_t offset = offsetof(user, u_debugreg) + number * sizeof(Word);
    return ::ptrace(PTRACE_POKEUSER, thread.tid(), offset, value) == 0;
  };
  if (address == 0) return static_cast<void>(set(7, 0));
  if (!set(0, address) || !set(7, 1))
    throw cannot_preempt("breakpoints of the processor", kRemedyForBreakpoints);
}

// A function that moves the thread returns false at the end of the thread's turn.
class Walker {
 public:
  Walker(Program& program, Thread& thread, SitePlan& plan)
      : program_(program), thread_(thread), plan_(plan) {}

  WalkEnd take() {
    for (bool has_moved = false; walk_.steps > 0 && plan_.steps_left() > -kOverdraft;
         has_moved = true) {
      if (!(walk_.target != 0 ? leap() : move(has_moved))) return end_;
    }
    walk_ = {};
    stepper_.reset();
    return {run_to_next_stop(program_, thread_, 0)};
  }

 private:
  void pay(std::int64_t steps) {
    walk_.steps -= steps;
    plan_.charge(steps);
  }

  // Without a target, the walk ends.
  bool aim_at(Word target, int calls = 0) {
    walk_.target = target;
    walk_.calls = calls;
    if (target == 0) walk_.steps = 0;
    return true;
  }

  bool move(bool may_switch) {
    const user_regs_struct& registers = thread_.registers();
    if (!generated_.contains(registers.rip))
      return aim_at(return_to_generated_code(thread_), kCallsOfLeap);
    const Code code = code_at(thread_);
    const std::optional<Operands> operands = operands_of(code, registers);
    // Processors differ in how much of a repeated instruction is one step.
    if (!operands || operands->is_repeated) {
      const auto next =
          symbols::decode_instruction({reinterpret_cast<const char*>(&code), sizeof code});
      return aim_at(next ? registers.rip + next->size : 0);
    }
    const bool is_site = std::ranges::any_of(operands->data, [&](const MemoryRange& range) {
      return range.address - registers.rsp + kPageBytes >= 2 * kPageBytes;
    });
    if (may_switch && is_site) end_.change = visit(registers.rip);
    return !end_.change && step();
  }

  std::optional<SitePlan::Switch> visit(Word site) {
    const std::int64_t visit = walk_.visits[site]++;
    // Most walks begin in the same few stubs, but pass those only once.
    if (visit == 1) generated_.count_walk_at(site);
    const Wave& wave = plan_.wave();
    const std::uint64_t key = combine(combine(walk_.key, site), visit);
    // A walk meets many more sites than a sample has, so it passes most of them.
    const std::uint64_t one_in = wave.strategy() == Wave::Strategy::kDelay
                                     ? 16 << wave.draw("share of walks", 3)
                                 : wave.strategy() == Wave::Strategy::kWalk ? 4
                                                                            : 1;
    return wave.draw("is site", one_in, key) == 0 ? plan_.visit(wave, key, 0) : std::nullopt;
  }

  bool step() {
    if (!stepper_) stepper_.emplace(thread_);
    pay(1);
    while (!stepper_->advance(1)) {
      end_.stop = std::exchange(stepper_->stop, {});
      if (!end_.stop) return aim_at(0);
      // The first step after a system call may report only the end of that call.
      if (code_of_trap(thread_, *end_.stop) != TRAP_BRKPT) return false;
    }
    end_.stop.reset();
    return true;
  }

  bool leap() {
    stepper_.reset();  // the program may look at its treatment of SIGTRAP
    set_breakpoint_of_processor(thread_, walk_.target);
    const std::optional<int> stop = run_to_next_stop(program_, thread_, 0);
    set_breakpoint_of_processor(thread_, 0);
    if (stop != W_STOPCODE(SIGTRAP) || thread_.registers().rip != walk_.target ||
        code_of_trap(thread_, *stop) == SI_KERNEL) {
      end_.stop = stop;
      return false;
    }
    undo_trap(program_, thread_, /*is_of_go=*/false);
    pay(kStepsOfLeap);
    if (walk_.laps == 0) {
      walk_.target = 0;
    } else {
      --walk_.laps;
    }
    return true;
  }

  Program& program_;
  Thread& thread_;
  SitePlan& plan_;
  Walk& walk_ = thread_.walk;
  GeneratedCode& generated_ = thread_.breakpoints->generated;
  std::optional<Stepper> stepper_;
  WalkEnd end_;
};

}  // namespace

// V8 maps its interpreter from its file into the middle of its generated code.
void GeneratedCode::take_from(const std::vector<Mapping>& all) {
  const auto is_generated = [](const Mapping& one) {
    return one.has_right('x') && (one.name.empty() || one.has_right('s'));
  };
  mappings_.clear();
  for (const Mapping& one : all) {
    const bool goes_on = !mappings_.empty() && mappings_.back().end == one.start;
    if (is_generated(one) || (goes_on && one.has_right('x'))) mappings_.push_back(one);
  }
}

bool GeneratedCode::contains(Word address) const {
  const auto found = std::ranges::upper_bound(mappings_, address, {}, &Mapping::end);
  return found != mappings_.end() && found->start <= address;
}

void plan_walk(Thread& thread, SitePlan& plan, std::uint64_t site, std::int64_t visit) {
  Walk& walk = thread.walk;
  if (walk.steps > 0 && walk.target != 0 && walk.calls-- > 0) return plan.charge(1);
  walk = {};
  const Wave& wave = plan.wave();
  const std::uint64_t key = combine(site, visit);
  const Word busiest = thread.breakpoints->generated.busiest();
  // Short walks find the busiest site, which is the only way into generated code for a new thread.
  const int halvings = busiest == 0 ? kHalvingsMax : std::min(thread.walks, kHalvingsMax);
  const std::int64_t one_in = (1 + visit) << (busiest == 0 ? 0 : halvings);
  if (halvings > 0 && wave.draw("walks", one_in, key) != 0) return;
  const bool aims_at_busiest = busiest != 0 && (halvings == 0 || wave.draw("aim", 2, key) == 0);
  const Word target = aims_at_busiest ? busiest : return_to_generated_code(thread);
  if (target == 0) return;
  thread.walks = halvings + 1;
  plan.charge(1);
  walk = {.key = halvings == 0 ? mix(thread.id) : key,
          .steps = kStepsOfFirstWalk >> halvings << wave.draw("steps", 2, key),
          .target = target,
          .calls = halvings == 0 ? kCallsOfLeap : 0};
  if (halvings > 0) walk.steps = std::min(walk.steps, plan.steps_left() / 4);
  // Laps get far into the work of a server.
  if (aims_at_busiest && halvings == kHalvingsMax && walk.steps > 0)
    walk.laps = static_cast<std::int64_t>(wave.draw("laps", 1 + walk.steps / 4, key));
}

WalkEnd take_walk(Program& program, Thread& thread, SitePlan& plan) {
  return Walker(program, thread, plan).take();
}

}  // namespace plumbline::supervisor
