#pragma once

#include <string>

#include "scenarios/spec/scenario.h"
#include "sim/linux/inputs/inputs.h"

namespace plumbline::programs {

// Gives a node the variables of the shell that its own files name. Those are the files among
// `inputs` that lie in its checkout or that its command names. A replay takes only those that no
// file records. Returns whether that has changed the program.
bool add_named_variables(scenarios::ProgramSpec& program, const inputs::Inputs& inputs);
// The same for those that a line for the shell names.
void add_variables_named_in(scenarios::ProgramSpec& program, const std::string& line);

}  // namespace plumbline::programs
