#pragma once

#include <CLI/CLI.hpp>

namespace plumbline::cli {

// Gives this command and those below it --help-all, and a help without the types of the parser.
// For sim, real and maelstrom test, --help then has only the common options, on one screen.
// REQUIRES: all options have been added.
void add_help(CLI::App& command);

}  // namespace plumbline::cli
