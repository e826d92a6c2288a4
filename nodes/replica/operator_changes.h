#pragma once

#include "nodes/replica/group.h"

namespace plumbline::replica {

// A change of members that an operator has asked for. A group that loses its quorum by a change
// cannot commit the change that would undo it. So unless `is_forced`, the leader first waits until
// a quorum of the new voters has answered. Does not suspend. REQUIRES: the group is a fixed one.
void change_for_operator(World& world, Group& group, raft::ChangeMembers change, bool is_forced,
                         Done done);

}  // namespace plumbline::replica
