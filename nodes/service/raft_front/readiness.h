#pragma once

#include <string>

#include "nodes/replica/group.h"
#include "nodes/service/front/probes.h"

namespace plumbline::service {

bool is_learner(const replica::Group& group);

// Passes if a leader has confirmed with a quorum that it leads, and this member has caught up.
Problem check_linearizable_read(Yield& yield, World& world, replica::Group& group,
                                const std::string& error_prefix = "");

// Adds what a member needs to serve writes. `error_prefix` precedes the problem of a read.
// REQUIRES: world and group live as long as the node.
void add_raft_checks(Probes& probes, World& world, replica::Group& group,
                     const std::string& error_prefix);

}  // namespace plumbline::service
