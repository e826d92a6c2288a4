#pragma once

#include "nodes/etcd/members/member_options.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// The workload "members": operators who add, promote, move and remove members and move leadership,
// all through etcd's API. The simulated cluster starts a node when its addition is committed, and
// empties it when its removal is.
Workload members_workload();

// What the nodes of a scenario need for this workload: names and peer URLs.
etcd::MemberOptions member_options(const Scenario& scenario);

}  // namespace plumbline::scenarios
