#pragma once

#include "nodes/base/result.h"
#include "nodes/replica/options.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// etcd's --force-new-cluster, for a cluster that has lost its majority: makes this replica the only
// member, with all entries that its log has. The group gets a new identity, so that former members
// that still run are ignored, and the first command of first_command.h. Comes before the node
// starts, and blocks. Returns whether there were other members. Errors: those of the log and the
// engine; kInvalid when the log has lost entries.
Result<bool> become_sole_member(World& world, const replica::ReplicaOptions& options);

}  // namespace plumbline::etcd
