#include "sim/linux/threads/cycle.h"

#include <sys/ptrace.h>
#include <sys/wait.h>

#include <algorithm>
#include <bit>
#include <csignal>
#include <map>
#include <tuple>
#include <utility>

#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {
namespace {

constexpr Word kTrapFlag = 1 << 8;
constexpr Word kResumeFlag = 1 << 16;  // depends on how the thread was stopped
constexpr Word kTrapSignal = 1 << (SIGTRAP - 1);
constexpr Word kRedZone = 128;

using Registers = std::array<Word, sizeof(user_regs_struct) / sizeof(Word)>;
using Words = std::map<Word, Word>;  // of memory, by their aligned addresses

Registers registers_of(const Tracee& thread) {
  user_regs_struct registers = thread.registers();
  registers.eflags &= ~kResumeFlag;
  registers.orig_rax = 0;
  return std::bit_cast<Registers>(registers);
}

// A range may be too large, so its end may not be mapped.
bool try_read(const Tracee& thread, Word address, void* into, std::size_t size) {
  try {
    thread.read(address, into, size);
    return true;
  } catch (const BadAddress&) {
    return false;
  }
}

Words read_words(const Tracee& thread, const Operands& operands) {
  Words words;
  std::vector<MemoryRange> ranges = operands.data;
  if (operands.stack.size > 0) ranges.push_back(operands.stack);
  for (const auto [address, size] : ranges) {
    for (Word at = address / sizeof(Word) * sizeof(Word); at < address + size; at += sizeof(Word)) {
      if (Word word = 0; try_read(thread, at, &word, sizeof word)) words[at] = word;
    }
  }
  return words;
}

struct Executed {
  Word address;
  Registers registers;
  std::string vector_registers;  // only if no earlier instruction has a lower address
  Words changes = {};
};

// The instructions that a thread has made, with their effects.
struct Round {
  std::vector<Executed> instructions;
  Words first;  // each word as it was before its first use
  Words last;
  Word lowest_address = ~Word{0};
  Word lowest_stack = ~Word{0};
  Word highest_stack = 0;
  bool uses_data = false;

  void begin_instruction(const Tracee& thread, const Operands& operands) {
    const user_regs_struct& r = thread.registers();
    lowest_address = std::min<Word>(lowest_address, r.rip);
    lowest_stack = std::min<Word>(lowest_stack, r.rsp);
    highest_stack = std::max<Word>(highest_stack, r.rsp);
    uses_data |= !operands.data.empty();
    instructions.push_back(
        {r.rip, registers_of(thread), r.rip == lowest_address ? thread.vector_registers() : ""});
    const Words words = read_words(thread, operands);
    first.insert(words.begin(), words.end());
    last.insert(words.begin(), words.end());
  }

  void end_instruction(const Tracee& thread, const Operands& operands) {
    for (const auto& [address, word] : read_words(thread, operands)) {
      // A word that the instruction has mapped, as a stack grows, is missing in `first`.
      if (std::exchange(last[address], word) != word) instructions.back().changes[address] = word;
    }
  }

  bool is_closed(const Tracee& thread) const {
    return registers_of(thread) == instructions[0].registers && first == last &&
           thread.vector_registers() == instructions[0].vector_registers;
  }

  // The index of the instruction with which the cycle begins.
  std::size_t beginning() const {
    std::optional<std::tuple<Registers, Words, std::string, std::size_t>> lowest;
    Words words = first;
    for (std::size_t i = 0; i < instructions.size(); ++i) {
      const Executed& next = instructions[i];
      if (next.address == lowest_address) {
        auto state = std::tuple(next.registers, words, next.vector_registers, i);
        if (!lowest || state < *lowest) lowest = std::move(state);
      }
      for (const auto& [address, word] : next.changes) words[address] = word;
    }
    return std::get<std::size_t>(*lowest);
  }

  // The frames of the functions that the loop calls are its own.
  bool is_shared(Word address) const {
    constexpr Word kOneStackMax = 1 << 16;  // a loop may also switch between stacks
    return address < lowest_stack - kRedZone || address >= highest_stack ||
           highest_stack - lowest_stack > kOneStackMax;
  }

  Cycle cycle_from(std::size_t beginning) const {
    Cycle cycle{.uses_data = uses_data};
    for (std::size_t i = 0; i < instructions.size(); ++i) {
      const Executed& next = instructions[(beginning + i) % instructions.size()];
      cycle.addresses.push_back(next.address);
      if (std::ranges::any_of(next.changes, [&](auto change) { return is_shared(change.first); }))
        cycle.changes.push_back(i + 1);
    }
    for (const auto& [address, word] : first) {
      if (cycle.memory.empty() || cycle.memory.back().address + cycle.memory.back().size != address)
        cycle.memory.push_back({address, 0});
      cycle.memory.back().size += sizeof word;
    }
    return cycle;
  }
};

}  // namespace

std::string Cycle::read_memory(const Tracee& thread) const {
  std::string bytes;
  for (const auto [address, size] : memory) {
    std::string part(size, '\0');
    if (try_read(thread, address, part.data(), size)) bytes += part;
  }
  return bytes;
}

Code code_at(const Tracee& thread) {
  Code code{};
  try_read(thread, thread.registers().rip, code.data(), code.size());
  return code;
}

// If SIGTRAP is blocked or ignored, the trap of a step removes its handler and unblocks it.
Stepper::Stepper(Thread& thread)
    : thread_(thread),
      blocked_signals_(thread.blocked_signals()),
      may_step_(!thread.is_ignored_or_pending(SIGTRAP) &&
                (thread.registers().eflags & kTrapFlag) == 0) {
  if ((blocked_signals_ & kTrapSignal) != 0) thread.block_signals(blocked_signals_ & ~kTrapSignal);
  thread.breakpoints->entries.pass(thread, thread.registers().rip);
}

Stepper::~Stepper() {
  if ((blocked_signals_ & kTrapSignal) != 0) thread_.block_signals(blocked_signals_);
}

bool Stepper::advance(std::size_t steps) {
  for (; steps > 0 && may_step_ && !stop; --steps) {
    const int status = thread_.step();
    siginfo_t info{};
    ::ptrace(PTRACE_GETSIGINFO, thread_.tid(), 0, &info);
    if (status != W_STOPCODE(SIGTRAP) || info.si_code != TRAP_TRACE) stop = status;
    thread_.breakpoints->entries.pass(thread_, thread_.registers().rip);
  }
  return may_step_ && !stop;
}

std::optional<Cycle> Stepper::find_cycle(std::size_t steps) {
  Round round;
  for (std::size_t limit = steps; round.instructions.size() < std::min(limit, 8 * steps);) {
    const std::optional<Operands> operands = operands_of(code_at(thread_), thread_.registers());
    if (!operands) break;
    if (operands->is_pause) limit += 8;
    round.begin_instruction(thread_, *operands);
    if (!advance(1)) break;
    round.end_instruction(thread_, *operands);
    if (!round.is_closed(thread_)) continue;
    const std::size_t beginning = round.beginning();
    if (!advance(beginning)) break;
    return round.cycle_from(beginning);
  }
  return std::nullopt;
}

}  // namespace plumbline::supervisor
