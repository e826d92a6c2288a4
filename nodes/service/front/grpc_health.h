#pragma once

#include <cstdint>

#include "network/http2/server.h"
#include "nodes/service/front/probes.h"

namespace plumbline::service {

// What gRPC's health checks report for the whole server, which has the empty name.
enum class ServerHealth : std::uint8_t {
  kReadiness,      // and each service of the server reports the same
  kAlwaysServing,  // as in etcd, whose clients must reach a member to clear its alarm
};

// Adds the service grpc.health.v1.Health. The names "livez" and "readyz" stand for these probes.
// REQUIRES: all of them live as long as the node.
void add_grpc_health(World& world, http2::Server& server, const Probes& probes, ServerHealth whole);

}  // namespace plumbline::service
