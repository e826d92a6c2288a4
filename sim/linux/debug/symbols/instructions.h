#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

// Tells instructions of x86-64 from data, and from bytes within other instructions.
namespace plumbline::symbols {

// Of the instruction with which `code` begins. Nothing if it is cut off or invalid, or if only a
// kernel would use it.
std::optional<std::size_t> size_of_instruction(std::string_view code);

// Whether an instruction begins at `place`, if one begins at `start`.
bool is_instruction_after(std::string_view code, std::size_t start, std::size_t place);

// The same without a known start, for an instruction whose input is the register with this number.
// The 256 bytes before it must be code however they are read, and their end must set that register.
bool looks_like_instruction(std::string_view code, std::size_t place, int input);

}  // namespace plumbline::symbols
