#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "nodes/etcd/live_state.h"
#include "nodes/etcd/service.h"
#include "nodes/replica/replica.h"
#include "nodes/storage/engine.h"

namespace plumbline::etcd {

// A member of a replicated MVCC store. Its port serves etcd's clients, and those of the map.
class Node final : public replica::Replica {
 public:
  static constexpr const char* kDirectory = "mvcc";  // of the storage engine

  // Without `engine`, all records are in memory. All members of a group do the same.
  Node(World& world, replica::ReplicaOptions options,
       const std::optional<storage::EngineOptions>& engine = storage::EngineOptions(),
       const watch::Watches::Options& watches = {})
      : Node(world, std::move(options), engine, std::make_shared<LiveState>(world.clock, watches)) {
  }

  // For further routes.
  http1::Server& http() { return service_.http(); }
  Service& service() { return service_; }

 private:
  Node(World& world, replica::ReplicaOptions options,
       const std::optional<storage::EngineOptions>& engine, const std::shared_ptr<LiveState>& live);

  Service service_;
};

}  // namespace plumbline::etcd
