#pragma once

#include "scenarios/cli/bin_scenario.h"
#include "scenarios/cli/commands.h"

namespace plumbline::cli {

inline constexpr const char* kBinOptionsGroup = "A program in any language";

// What `sim --bin` and `maelstrom test` share. `given` has the defaults, and outlives the command.
// REQUIRES: the command has --bin.
void add_shared_bin_options(CLI::App& command, BinArguments& given);

// For Program::add_bin_options.
Program::MakeScenario add_bin_options(CLI::App& sim);

}  // namespace plumbline::cli
