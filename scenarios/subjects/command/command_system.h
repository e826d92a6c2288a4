#pragma once

#include "scenarios/system/system.h"

namespace plumbline::commands {

// The system of `plumbline crash --run` and `plumbline sim --run`.
scenarios::System command_system();

// With this line for the shell, in the current folder, and as yet without faults or a check.
scenarios::Scenario command_scenario(std::string name, const std::string& line,
                                     std::int64_t seconds);

}  // namespace plumbline::commands
