#pragma once

#include <memory>
#include <vector>

#include "scenarios/system/group_observer.h"

namespace plumbline::scenarios {

// Watches the nodes of a ring, and removes members when a fault asks for it. Nodes join by
// themselves when they start empty. It allows one lost disk at a time, also during a change.
std::unique_ptr<GroupObserver> make_ring_operator(World& world, const std::vector<Server>& servers);

// Of the faults that change members, those that a ring with a discovery knows.
bool changes_ring(FaultKind kind, const Scenario& scenario);

}  // namespace plumbline::scenarios
