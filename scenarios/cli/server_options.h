#pragma once

#include "scenarios/cli/commands.h"

namespace plumbline::cli {

// For Program::add_server_options. REQUIRES: the command has those of --bin, and shares some.
Program::MakeSuite add_server_options(CLI::App& sim, const Program& program);

}  // namespace plumbline::cli
