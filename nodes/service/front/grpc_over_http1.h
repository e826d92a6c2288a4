#pragma once

#include "network/http1/server.h"
#include "network/http2/server.h"
#include "nodes/world/world.h"

namespace plumbline::service {

// Serves the methods that `grpc` has now also as routes of `http`. A client of TLS that offers both
// protocols gets HTTP/1.1, and may then make a call. Its messages are in the body, so they all
// arrive before the first answer. REQUIRES: all of them live as long as the node.
void add_grpc_routes(World& world, http1::Server& http, http2::Server& grpc);

}  // namespace plumbline::service
