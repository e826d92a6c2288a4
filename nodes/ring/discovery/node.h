#pragma once

#include <memory>
#include <string>
#include <vector>

#include "nodes/replica/replica.h"

namespace plumbline::discovery {

struct Options {
  std::string api_key;                    // which clients must send; empty: none
  World* tls_world = nullptr;             // for calls to https:// addresses; null: the node's own
  std::vector<std::string> origins = {};  // see access::OriginPolicy
};

// A member of a replicated discovery service.
std::unique_ptr<replica::Replica> make_member(World& world, replica::ReplicaOptions replica,
                                              Options options);
// The same, without origins.
std::unique_ptr<replica::Replica> make_node(World& world, replica::ReplicaOptions options,
                                            std::string api_key, World* tls_world = nullptr);

}  // namespace plumbline::discovery
