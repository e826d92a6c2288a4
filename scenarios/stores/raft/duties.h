#pragma once

#include <cstdint>
#include <vector>

#include "nodes/replica/group.h"
#include "scenarios/run/sim_cluster.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

using Finding = std::optional<std::string>;

// Asks `find` about each running group that a node has from its start. Other nodes have none.
Duty::Find in_each_group(Finding (*find)(SimCluster&, NodeId, replica::Group&));
// About a full node at rest: whether the capacity of its disk is enough for so much data.
Finding find_unfreed_space(SimCluster& cluster, NodeId node, std::uint64_t data_bytes);

// What each member of a Raft group does by itself.
std::vector<Duty> replica_duties();

}  // namespace plumbline::scenarios
