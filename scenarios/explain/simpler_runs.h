#pragma once

#include <vector>

#include "scenarios/spec/run_file.h"

namespace plumbline::scenarios {

// Begins the final phase at the next half second after `wanted`, unless it begins earlier already.
void end_faults_at(RunFile& run, Duration wanted);

// Valid runs that each differ from this one by one step towards a simpler run, the greatest steps
// first: a shorter run, fewer nodes, ordinary message delays, smaller values, no future, shorter
// faults, round times. Each chain of steps ends. `failed_at` is zero when it is not known.
std::vector<RunFile> simpler_runs(const RunFile& run, Duration failed_at);

}  // namespace plumbline::scenarios
