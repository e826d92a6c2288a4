#pragma once

#include <string>
#include <vector>

#include "scenarios/cli/commands.h"

namespace plumbline::cli {

// Notes for the report of a program's campaign in `out`: which failures need faults that the user
// has not named, or that the seeds have passed without any fault. Repeats a few failed runs.
std::vector<std::string> hints_about_faults(const Program& program,
                                            const std::vector<scenarios::Scenario>& suite,
                                            const std::string& out);

}  // namespace plumbline::cli
