#pragma once

#include "scenarios/nemesis/torment.h"
#include "scenarios/run/sim_cluster.h"
#include "sim/net/mishaps.h"

// What a run adds to a complete trace, because the simulator knows neither faults nor systems.
namespace plumbline::scenarios {

// The fault that does this harm now. Of several, the strongest one.
sim::Mishaps::FaultId find_harming_fault(const SimCluster& cluster, const Torment& torment,
                                         sim::Harm harm, NodeId from, NodeId to);

// Records the status and the state of a store node, if they have changed.
// REQUIRES: the trace is complete.
void record_node_state(SimCluster& cluster, NodeId node);

}  // namespace plumbline::scenarios
