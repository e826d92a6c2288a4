#pragma once

#include "nodes/replica/replica.h"
#include "sim/world.h"

namespace plumbline::scenarios {

// The replica that runs on a node and has recovered; nullptr while there is none. On the disk of
// another store it is no replica of this group.
inline const replica::Replica* replica_of(const sim::Simulation& simulation, NodeId node) {
  if (!simulation.has_own_disk(node)) return nullptr;
  const auto* replica = replica::replica_in(simulation.node(node));
  return replica != nullptr && replica->core() != nullptr ? replica : nullptr;
}

}  // namespace plumbline::scenarios
