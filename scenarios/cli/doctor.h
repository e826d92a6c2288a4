#pragma once

#include <functional>
#include <vector>

#include "scenarios/cli/commands.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::cli {

// The library of commands does not link the supervisor, so the program passes its probe.
using ProbeMachine = std::function<std::vector<supervisor::MachineNeed>()>;

// `probe` reports what `sim --bin` and `sim --server` need.
void add_doctor(CLI::App& app, Program& program, const ProbeMachine& probe);

}  // namespace plumbline::cli
