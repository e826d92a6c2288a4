#pragma once

#include "nodes/replica/options.h"
#include "nodes/ring/options.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// The hash ring of `plumbd ring`, with fixed members or with `plumbd discovery`.
System ring_system();

class RingAudit;
// A node of the ring or of its discovery. `audit` checks the former, unless it is null.
std::unique_ptr<Node> make_ring_node(NodeContext context, RingAudit* audit);
// Whether each start of the node is one on an empty disk.
bool has_memory_storage(NodeId node, const Scenario& scenario);

ring::Options simulated_ring_options(const NodeContext& context);
replica::ReplicaOptions simulated_discovery_options(const NodeContext& context);

}  // namespace plumbline::scenarios
