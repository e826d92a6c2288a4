#pragma once

#include <CLI/CLI.hpp>

#include "scenarios/cli/bin_scenario.h"

namespace plumbline::cli {

inline constexpr const char* kBinOptionsGroup = "A program in any language";

// What `sim --bin` and `maelstrom test` share. `given` has the defaults, and outlives the command.
// REQUIRES: the command has --bin.
void add_shared_bin_options(CLI::App& command, BinArguments& given);

}  // namespace plumbline::cli
