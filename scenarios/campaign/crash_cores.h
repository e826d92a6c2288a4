#pragma once

#include <string>
#include <vector>

#include "scenarios/run/sim_run.h"

// A core file has all that its process knows, and a saved run is often published. So the second run
// of a failure only notes which cores a replay can write.
namespace plumbline::scenarios {

// It has no effect without a program under the supervisor.
void watch_crashes(RunRequest& request);
// After that run: a note for each node that a signal has crashed. `replay` is the run's command.
std::vector<std::string> offer_crash_cores(SimRun& run, const std::string& replay);

}  // namespace plumbline::scenarios
