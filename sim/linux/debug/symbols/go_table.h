#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <string>
#include <vector>
#include "sim/linux/debug/frames/frames.h"

namespace plumbline::symbols {

// Looks an address up in the section .gopclntab of Go 1.18 or later, which a stripped program still
// has. Inlined code has its own line, but the name of the function around it. `text` is the address
// of the program's code, for a table that lacks it.
std::optional<frames::Frame> find_in_go_table(std::string_view table, std::uint64_t text,
                                              std::uint64_t address);

struct GoFunction {
  std::uint64_t address = 0;
  std::uint64_t size = 0;
  std::string name;
};

// All functions of that table, by their addresses.
std::vector<GoFunction> functions_in_go_table(std::string_view table, std::uint64_t text);

// From Go 1.26 on, the table lacks that address, and the section .go.module has it. The start of
// .text does not do, because cgo puts functions in C there.
std::optional<std::uint64_t> start_of_go_code(std::string_view module_data);

}  // namespace plumbline::symbols
