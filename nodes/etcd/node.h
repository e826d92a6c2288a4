#pragma once

#include "nodes/etcd/options.h"
#include "nodes/etcd/service.h"
#include "nodes/replica/store_node.h"

namespace plumbline::etcd {

class NodeStore;

// A member of a replicated MVCC store. Its port serves etcd's clients, and those of the map.
class Node final : public replica::StoreNode<NodeStore> {
 public:
  static constexpr const char* kDirectory = "mvcc";  // of the storage engine

  Node(World& world, replica::ReplicaOptions replica, const Options& options = {});
  ~Node() override;

  // For further routes.
  http1::Server& http() { return service().http(); }
  Service& service();
};

}  // namespace plumbline::etcd
