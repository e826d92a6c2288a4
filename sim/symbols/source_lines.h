#pragma once

#include <elfutils/libdwfl.h>

#include <string>
#include <string_view>
#include <vector>

#include "sim/frames/frames.h"

namespace plumbline::symbols {

// Without the version of a symbol.
std::string demangled(std::string_view symbol);
// Without parameters, arguments of templates, and the suffixes of a compiler's copies.
std::string short_name(std::string_view function);

// The functions that were inlined at this address, and last the one around them. Empty without
// DWARF, except for Go.
std::vector<frames::Frame> source_frames(Dwfl_Module* module, Dwarf_Addr address);

}  // namespace plumbline::symbols
