#pragma once

#include <memory>
#include <utility>

#include "nodes/etcd/options.h"
#include "nodes/etcd/service.h"
#include "nodes/etcd/state/live_state.h"
#include "nodes/replica/replica.h"

namespace plumbline::etcd {

// A member of a replicated MVCC store. Its port serves etcd's clients, and those of the map.
class Node final : public replica::Replica {
 public:
  static constexpr const char* kDirectory = "mvcc";  // of the storage engine

  Node(World& world, replica::ReplicaOptions replica, const Options& options = {})
      : Node(world, std::move(replica), options,
             std::make_shared<LiveState>(world.clock, options.watches)) {}

  // For further routes.
  http1::Server& http() { return service_.http(); }
  Service& service() { return service_; }

 private:
  Node(World& world, replica::ReplicaOptions replica, const Options& options,
       const std::shared_ptr<LiveState>& live);

  Service service_;
};

}  // namespace plumbline::etcd
