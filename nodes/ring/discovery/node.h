#pragma once

#include <memory>
#include <string>

#include "nodes/replica/store_node.h"

namespace plumbline::discovery {

class NodeStore;

// A member of a replicated discovery service.
class Node final : public replica::StoreNode<NodeStore> {
 public:
  // Clients must send `api_key`, unless it is empty. The node calls https:// addresses through
  // `tls_world`, or through `world` if that is null.
  Node(World& world, replica::ReplicaOptions options, std::string api_key,
       World* tls_world = nullptr);
  ~Node() override;
};

// The same, for programs that use the node as a Replica.
std::unique_ptr<replica::Replica> make_node(World& world, replica::ReplicaOptions options,
                                            std::string api_key, World* tls_world = nullptr);

}  // namespace plumbline::discovery
