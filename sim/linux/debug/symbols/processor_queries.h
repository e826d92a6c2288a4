#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace plumbline::symbols {

// The instructions with which a program asks for the features of its processor.
inline constexpr std::string_view kCpuid = "\x0f\xa2";
inline constexpr std::string_view kXgetbv = "\x0f\x01\xd0";

struct ProcessorQuery {
  std::uint64_t offset = 0;  // in the file
  std::string_view bytes;    // one of those two
};

// Searches the code of an open ELF file; any other file has none. To miss one is better than to
// take data for one, so each must follow from the unwind table, or pass the test in instructions.h.
std::vector<ProcessorQuery> find_processor_queries(int file);

}  // namespace plumbline::symbols
