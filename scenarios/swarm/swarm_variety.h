#pragma once

#include <cstdint>

#include "nodes/base/keyed_random.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// Changes what a scenario would otherwise keep constant, each with a chance of `ppm`:
//
// - A size of a cache, step, page or batch is drawn anew. A run has little data, so only a small
//   size makes it reach the code for a full cache or a second page.
// - The clients of a workload know, or can reach, only a few servers.
// - The clients of one workload give up, stay alive, and release nothing.
// - The sizes of keys and values differ by orders of magnitude.
//
// REQUIRES: the scenario is drawn.
void add_variety(Scenario& drawn, const System& system, std::int64_t ppm, KeyedRandom& random);

}  // namespace plumbline::scenarios
