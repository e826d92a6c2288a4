#pragma once

#include "scenarios/spec/scenario.h"

// Which faults a partitioned store promises to survive. Unlike in the other Raft stores, a minority
// of the nodes can be the majority of a partition. All scenarios here are drawn.
namespace plumbline::scenarios {

// Writes go through the logs of the partitions.
bool has_logs(const Scenario& scenario);
// A node may never return, or return with a damaged log.
bool may_lose_a_node(const Scenario& scenario);
// A member may join or leave, also because its disk is replaced.
bool changes_members(const Scenario& scenario);
// How many replicas an administrator may give to a partition.
Range allowed_replicas(const Scenario& scenario);

// Removes the faults that could cost a partition its majority for good.
void keep_partition_contract(Scenario& scenario);

}  // namespace plumbline::scenarios
