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

// The workload of a store that gives new members their numbers itself.
inline constexpr char kMembersWorkload[] = "members";
bool has_members_workload(const Scenario& scenario);

}  // namespace plumbline::scenarios
