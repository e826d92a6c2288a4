#pragma once

#include <string>
#include <vector>

#include "scenarios/spec/scenario.h"

// A run must not depend on the whole environment. So a script gets only the variables that it
// names, itself or in a file $HERE/NAME, and those with which runtimes find their libraries.
namespace plumbline::servers {

// Returns the named ones as NAME=VALUE: those of the environment, and then those that the program
// has recorded. The program then records them, with a placeholder for each secret.
std::vector<std::string> record_variables(const scenarios::Subject& subject,
                                          scenarios::ProgramSpec& program);

std::vector<std::string> variables_of_runtimes(const scenarios::ProgramSpec& program = {});

}  // namespace plumbline::servers
