#pragma once

#include <set>
#include <string>

#include "real/inputs/inputs.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::programs {

// What is now at these paths, which the program has used, under the names of real::Inputs.
real::Inputs inputs_at(const scenarios::ProgramSpec& program, const std::set<std::string>& paths);

}  // namespace plumbline::programs
