#pragma once

#include <vector>

#include "scenarios/campaign/run_outcome.h"
#include "scenarios/spec/run_file.h"

namespace plumbline::scenarios {

// Variants of the run in which one fault names what it has picked: its probe, or one of its marks
// or kinds of messages. Such a run is easier to read, and new probes and marks do not change it.
std::vector<RunFile> with_named_meetings(const RunFile& run, const RunOutcome& outcome);

}  // namespace plumbline::scenarios
