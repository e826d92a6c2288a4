#pragma once

#include "nodes/partition/planner/planner.h"
#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// Objects to a move or a transfer whose reason is not true. PlannerAudit judges the sizes behind
// splits and merges.
void judge_reasons(SimCluster& cluster, const placement::Registry& registry,
                   const planner::Plan& plan);

// By one of the faults so far.
bool may_have_replaced_member(const SimCluster& cluster);

}  // namespace plumbline::scenarios
