#pragma once

#include <functional>

#include "scenarios/cli/commands.h"

namespace plumbline::cli {

// For Program::add_server_options. REQUIRES: the command has those of --bin, and shares some.
Program::MakeSuite add_server_options(CLI::App& sim, const Program& program);

// For `crash --server`. REQUIRES: the command has --time and --file-system.
std::function<Result<scenarios::Scenario>()> add_crashed_server_options(CLI::App& crash);

}  // namespace plumbline::cli
