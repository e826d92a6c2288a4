#pragma once

#include <optional>
#include <vector>

#include "nodes/replica/store_node.h"
#include "nodes/service/front/front.h"

namespace plumbline::map {

class NodeStore;

// A member of a replicated map in memory. Its port serves frames of Protobuf (network/wire).
class Node final : public replica::StoreNode<NodeStore> {
 public:
  Node(World& world, replica::ReplicaOptions replica);
  // The first group is the map. The others are described by their options. With `front`, the port
  // also serves probes and metrics, by HTTP and gRPC.
  Node(World& world, const std::vector<replica::ReplicaOptions>& groups,
       std::optional<service::FrontOptions> front = {});
  ~Node() override;
};

}  // namespace plumbline::map
