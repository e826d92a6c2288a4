#pragma once

#include "network/http1/server.h"
#include "network/http2/local_client.h"
#include "nodes/world/world.h"

namespace plumbline::gateway {

// Answers POST /v3/... and /v3beta/... by calls of `grpc`. REQUIRES: all of them live as long as
// the node.
void add_routes(World& world, http1::Server& http, http2::LocalClient& grpc);

}  // namespace plumbline::gateway
