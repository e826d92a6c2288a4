#pragma once

#include <functional>
#include <optional>

#include "reports/run/race.h"
#include "scenarios/spec/run_file.h"
#include "scenarios/system/systems.h"

namespace plumbline::scenarios {

// Shows what two threads do around the last preemption without which the run does not fail. It
// takes about four runs, and some more for stacks of Java, Node.js or Python. A run that is not
// shrunk first needs a search for that preemption. Returns nothing if the failure needs none.
// REQUIRES: `systems` has completed the run's scenario.
std::optional<reports::Race> find_race(const Systems& systems, const RunFile& run, bool is_shrunk,
                                       const std::function<bool()>& interrupted);

}  // namespace plumbline::scenarios
