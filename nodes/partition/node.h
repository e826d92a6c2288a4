#pragma once

#include "nodes/partition/host/parts.h"
#include "nodes/partition/options.h"
#include "nodes/partition/placement/registry.h"
#include "nodes/replica/store_node.h"

namespace plumbline::partition {

struct Census;
class NodeStore;
class Router;

// A node of a store whose keys are divided into partitions. Its first group is the registry; the
// groups of partitions begin and end while it runs. It serves keys at its client address, and the
// control service at the others.
class Node final : public replica::StoreNode<NodeStore> {
 public:
  // REQUIRES: `replica.nodes` is set.
  Node(World& world, replica::ReplicaOptions replica, Options options);
  ~Node() override;

  const placement::Registry& registry() const;
  const Parts& parts() const;
  // For further routes of this node.
  Router& router();
  Census take_census(Yield& yield);
};

}  // namespace plumbline::partition
