#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>

#include "scenarios/cli/commands.h"

// Plain commands on the command line.
namespace plumbline::cli {

// The default of --time.
inline constexpr std::int64_t kCommandSeconds = 600;

// Refuses a line that is empty, or that no scenario file could hold.
CLI::Validator is_shell_line();

// Adds `sim --run`. The result makes its scenario, and otherwise asks `others`.
Program::MakeSuite add_run_option(CLI::App& sim, Program::MakeSuite others);

}  // namespace plumbline::cli
