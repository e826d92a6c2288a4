#pragma once

#include <string>

#include "scenarios/cli/commands.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::cli {

// Saves the run of a failed preflight (scenarios/run/preflight.h) in the output directory `out`.
// Returns the text of its error, with what the user finds there.
std::string save_failed_preflight(const Program& program, scenarios::Scenario preflight,
                                  const std::string& out, std::string error);

}  // namespace plumbline::cli
