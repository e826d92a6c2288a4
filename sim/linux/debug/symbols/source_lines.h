#pragma once

#include <elfutils/libdwfl.h>

#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/debug/frames/frames.h"

namespace plumbline::symbols {

// Without the version of a symbol.
std::string demangled(std::string_view symbol);
// Without parameters, arguments of templates, and the suffixes of a compiler's copies.
std::string short_name(std::string_view function);

// Demangled. Empty if no symbol covers the address.
std::string function_at(Dwfl_Module* module, Dwarf_Addr address);

struct SourceCall {
  std::string function;  // demangled, with its signature
  std::string file = {};
  int line = 0;  // 0 if unknown
};

// The functions that were inlined at this address, and last the one around them. Empty without
// DWARF.
std::vector<SourceCall> source_calls(Dwfl_Module* module, Dwarf_Addr address);
// The same calls with short names. A program in Go has them without DWARF too.
std::vector<frames::Frame> source_frames(Dwfl_Module* module, Dwarf_Addr address);

}  // namespace plumbline::symbols
