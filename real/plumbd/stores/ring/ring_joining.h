#pragma once

#include <optional>

#include "network/http1/server.h"
#include "real/plumbd/stores/ring/ring_process.h"

// `plumbd ring --join-to`. A member reserves a number for the new node, and sends it the settings
// of the ring. The node keeps these in the file JOINED of its data directory, and joins through the
// discovery.
namespace plumbline::process {

// GET /addresses and POST /members. REQUIRES: all arguments live as long as the node.
void add_join_route(http1::Server& server, ring::Node& node, const RingFlags& flags);

// Sets what the ring has decided, if the node joins or has joined this way. `own` is its address
// for peers. Errors: a line for the operator.
Status join_ring(RingFlags& flags, const Address& own);

// For `plumbd init`: fails if a listed node has a ring, or fails the handshake.
Status rule_out_ring(const RingFlags& flags, const embed::Options& options);

}  // namespace plumbline::process
