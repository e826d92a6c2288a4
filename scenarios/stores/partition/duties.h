#pragma once

#include <vector>

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// What a node of the partitioned store does by itself. PlannerAudit has the rules of the planner.
std::vector<Duty> partition_duties();

}  // namespace plumbline::scenarios
