#pragma once

#include <set>
#include <string>

#include "scenarios/spec/scenario.h"
#include "sim/linux/inputs/inputs.h"

namespace plumbline::programs {

// What is now at these paths, which the program has used, under the names of inputs::Inputs.
inputs::Inputs inputs_at(const scenarios::ProgramSpec& program, const std::set<std::string>& paths);

}  // namespace plumbline::programs
