#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

// Tells instructions of x86-64 from data, and from bytes within other instructions.
namespace plumbline::symbols {

struct Instruction {
  // Besides the numbers of the registers.
  static constexpr int kNoMemory = -1;
  static constexpr int kNextInstruction = 16;
  static constexpr int kNoBase = 17;

  std::size_t size = 0;
  // From where it addresses the memory that it uses. That of the thread's own storage, and the
  // implicit one of push and of string instructions, does not count.
  int base = kNoMemory;
  bool is_atomic = false;
  bool is_branch = false;  // a call, or a jump without a condition beyond 127 bytes
  // From the next instruction: to its memory with kNextInstruction, otherwise to a branch's target.
  std::int32_t distance = 0;
};

// The one with which `code` begins. Nothing if it is cut off or invalid, or if only a kernel would
// use it.
std::optional<Instruction> decode_instruction(std::string_view code);

// Whether an instruction begins at `place`, if one begins at `start`.
bool is_instruction_after(std::string_view code, std::size_t start, std::size_t place);

// The same without a known start, for an instruction whose input is the register with this number.
// The 256 bytes before it must be code however they are read, and their end must set that register.
bool looks_like_instruction(std::string_view code, std::size_t place, int input);

}  // namespace plumbline::symbols
