#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace plumbline::symbols {

// Code that a call enters at its first byte. The copies and parts that a compiler makes of one
// function have the same name and source, and so have its overloads.
struct OwnFunction {
  std::uint64_t offset = 0;  // in the file
  std::uint64_t size = 0;    // 0 for a wrapper that the compiler has written
  std::string name = {};     // empty in a stripped file
  std::string source = {};   // its file, or otherwise its package or outermost namespace
  bool is_inlined = false;   // somewhere, as far as DWARF shows
};

// Those of an ELF file, without the standard libraries and the dependencies that can be told from
// the program. They lie within the file, and their offsets ascend.
std::vector<OwnFunction> own_functions(std::string_view file);

}  // namespace plumbline::symbols
