#pragma once

#include <memory>
#include <string>

#include "nodes/replica/replica.h"

namespace plumbline::discovery {

// A member of a replicated discovery service. Clients must send `api_key`, unless it is empty. The
// node calls https:// addresses through `tls_world`, or through `world` if that is null.
std::unique_ptr<replica::Replica> make_node(World& world, replica::ReplicaOptions options,
                                            std::string api_key, World* tls_world = nullptr);

}  // namespace plumbline::discovery
