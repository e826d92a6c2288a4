#pragma once

#include <cstdint>

#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// Adds the fault `preempt` to `drawn`, for all nodes and for the whole time of the faults. Each
// seed has it if the swarm of `scenario` names it. If it is only among the default or the
// occasional kinds, some seeds have it, with fewer steps, and need no effect of it. REQUIRES:
// `scenario` has a swarm and a program, and `drawn` is what the seed has made of it.
void add_preemption(const Scenario& scenario, std::uint64_t seed, Scenario& drawn);

}  // namespace plumbline::scenarios
