#pragma once

#include "network/http1/server.h"
#include "nodes/replica/group.h"

namespace plumbline::map {

// Serves the map at one instant, with all writes that were acknowledged before the request.
// REQUIRES: server and group live as long as the node.
void add_backup_route(http1::Server& server, World& world, replica::Group& group);

// Fills an empty disk with a new store of one member, and returns its revision. It blocks the
// thread. Errors: kInvalid, with a line for the operator; those of the disk.
Result<Revision> restore_store(World& world, const replica::ReplicaOptions& options,
                               machine::Snapshot& file);

}  // namespace plumbline::map
