#pragma once

#include <string>
#include <vector>

#include "scenarios/run/sim_run.h"

// The core files that the second run of a failure leaves without being asked.
namespace plumbline::scenarios {

// Lets each fatal signal of a node leave a core in the directory of the run. It has no effect
// without a program under the supervisor.
void order_crash_cores(RunRequest& request, const std::string& directory);
// After that run: how to open each core, and whether it was cut or left out.
std::vector<std::string> describe_crash_cores(SimRun& run);

}  // namespace plumbline::scenarios
