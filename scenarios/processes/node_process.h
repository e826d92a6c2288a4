#pragma once

#include <string>
#include <vector>

#include "scenarios/system/systems.h"

namespace plumbline::harness {

// The first argument of a process that is a node. A program that tests systems of its own calls
// run_node() when it sees it.
inline constexpr const char* kNodeCommand = "node";

// The path of the program that runs now.
std::string this_program();

// The arguments for a node of this very program. `scenario` is the file of the drawn scenario.
std::vector<std::string> node_arguments(const scenarios::ProcessContext& context,
                                        const std::string& scenario);

// Runs a node until SIGTERM. `arguments` are those that node_arguments() made, without the first.
// Returns the exit code: 0 after SIGTERM, 1 when the node halted, 2 for arguments that cannot be
// understood.
int run_node(const scenarios::Systems& systems, const std::vector<std::string>& arguments);

}  // namespace plumbline::harness
