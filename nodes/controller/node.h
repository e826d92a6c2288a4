#pragma once

#include "network/http1/server.h"
#include "nodes/controller/namespaces/follower.h"
#include "nodes/controller/options.h"
#include "nodes/replica/store_node.h"

namespace plumbline::controller {

class NodeStore;
class Store;

// A member of the controller. Its port serves HTTP and gRPC.
class Node final : public replica::StoreNode<NodeStore> {
 public:
  static constexpr const char* kDirectory = "namespaces";  // of the database

  Node(World& world, replica::ReplicaOptions replica, Options options = {});
  ~Node() override;

  // For further routes.
  http1::Server& http();
  Store& store();
  const namespaces::Summary& summary() const;
};

}  // namespace plumbline::controller
