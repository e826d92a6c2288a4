#pragma once

#include <string>

#include "scenarios/system/system.h"

namespace plumbline::programs {

// The system "program", whose nodes are what Scenario::program names.
scenarios::System program_system();

// Why ProgramSpec::levels do not fit the workload; empty if they do.
std::string misfit_of_levels(const scenarios::Scenario& scenario);
// Likewise for ProgramSpec::node_names.
std::string misfit_of_names(const scenarios::Scenario& scenario);

// Whether Maelstrom's nemesis has this kind.
bool is_of_maelstrom(scenarios::FaultKind kind);

}  // namespace plumbline::programs
