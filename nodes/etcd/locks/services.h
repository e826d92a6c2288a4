#pragma once

#include "network/http2/local_client.h"
#include "network/http2/server.h"
#include "nodes/world/world.h"

namespace plumbline::locks {

// Adds v3lockpb.Lock and v3electionpb.Election to a server that has etcd's KV, Watch and Lease.
// REQUIRES: `own` calls that server. All of them live as long as the node.
void add_services(World& world, http2::Server& server, http2::LocalClient& own);

}  // namespace plumbline::locks
