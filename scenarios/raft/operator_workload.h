#pragma once

#include <cstdint>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// Operators that know no more than a client. Each asks the servers for their status, and sends a
// request to the first that claims to lead, whether or not another request is open. They transfer
// leadership; in a cluster with spares they also add, promote, replace and remove members.
Workload operator_workload();

// The number of such operators in a drawn scenario.
std::int64_t count_operators(const Scenario& scenario);

}  // namespace plumbline::scenarios
