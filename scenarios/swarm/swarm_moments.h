#pragma once

#include <cstdint>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// Of a swarm without Swarm::moments.
inline constexpr Range kDefaultMoments = {2, 7};

// The faults with a trigger, and those of FaultFamily::kMoment, that a seed has beside its others.
// They do only what `allowed` names or implies: a stall needs a kind that pauses or slows a node,
// a late message one that delays messages, and a late duplicate one that repeats them.
// REQUIRES: the scenario is drawn, with its other faults, but still has its swarm.
std::vector<Fault> draw_moments(const Scenario& scenario, const std::vector<FaultKind>& allowed,
                                KeyedRandom& random);

}  // namespace plumbline::scenarios
