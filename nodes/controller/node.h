#pragma once

#include "network/http1/server.h"
#include "nodes/controller/options.h"
#include "nodes/replica/store_node.h"

namespace plumbline::controller {

class NodeStore;
class Store;

// A member of the controller. Its port serves HTTP and gRPC.
class ControllerNode final : public replica::StoreNode<NodeStore> {
 public:
  static constexpr const char* kDirectory = "namespaces";  // of the database

  ControllerNode(World& world, replica::ReplicaOptions replica, Options options = {});
  ~ControllerNode() override;

  // For further routes.
  http1::Server& http();
  Store& store();
};

// The same, for programs that use the node as a Replica.
class Node final : public replica::ReplicaWith<NodeStore> {
 public:
  static constexpr const char* kDirectory = ControllerNode::kDirectory;

  Node(World& world, replica::ReplicaOptions replica, Options options = {});
  ~Node() override;

  http1::Server& http();
  Store& store();
};

}  // namespace plumbline::controller
