#pragma once

#include "nodes/base/keyed_random.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// Takes the place of draw() for a scenario with a swarm and ProgramSpec::fault_interval_ms. As with
// Jepsen's nemesis, each kind of the swarm begins and ends in turn, after up to twice the interval.
// Its first fault begins in the first half of the time.
// REQUIRES: the kinds are among partition, kill and pause.
Scenario draw_with_alternating_faults(Scenario scenario, KeyedRandom& random);

}  // namespace plumbline::scenarios
