#pragma once

#include <sys/user.h>

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

namespace plumbline::supervisor {

// An instruction has at most 15 bytes. The rest lets the decoder read on after wrong prefixes.
using Code = std::array<std::uint8_t, 32>;

struct MemoryRange {
  std::uint64_t address = 0;
  std::uint64_t size = 0;

  bool operator==(const MemoryRange&) const = default;
};

// The memory that an instruction of x86-64 may read or write. A range may be too large, but never
// too small.
struct Operands {
  std::vector<MemoryRange> data = {};
  MemoryRange stack = {};  // what push, pop, call, ret and leave use
  bool is_pause = false;
  bool is_repeated = false;  // by the prefix `rep`
  // Exactly the bytes that it reads and then writes without a lock, as `counter++` does.
  std::optional<MemoryRange> plain_update = {};
};

// Returns nothing for an instruction with effects that such ranges do not describe, as a system
// call has, and for one that would show the trap flag of a single step to the program.
std::optional<Operands> operands_of(const Code& code, const user_regs_struct& registers);

}  // namespace plumbline::supervisor
