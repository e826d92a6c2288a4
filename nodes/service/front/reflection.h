#pragma once

#include <set>
#include <string>

#include "network/http2/server.h"

namespace plumbline::service {

// The services that have a method in `server`, such as "etcdserverpb.KV".
std::set<std::string> services_of(const http2::Server& server);

// Adds both versions of gRPC's reflection. It lists those services of the server that
// network/grpc/descriptors.h describes, which leaves out the ones between members.
void add_reflection(http2::Server& server);

}  // namespace plumbline::service
