#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/replica/replica.h"

namespace plumbline::replica {

// A node that consists of a Store (store.h) and the Replica that replicates it.
template <class OwnStore>
class StoreNode : public ReplicaNode {
 public:
  StoreNode(World& world, std::unique_ptr<OwnStore> store, std::vector<ReplicaOptions> groups)
      : replica_(world, *store, std::move(groups)), store_(std::move(store)) {}

  Replica& as_replica() final { return replica_; }
  const Replica& as_replica() const final { return replica_; }
  operator Replica&() { return replica_; }

 protected:
  OwnStore& own_store() const { return *store_; }

 private:
  Replica replica_;
  std::unique_ptr<OwnStore> store_;  // destroyed first, because its services refer to the groups
};

// The same as a subclass of Replica, for the released node classes. Programs convert pointers to
// those into pointers to a Replica, which no conversion operator can do.
template <class OwnStore>
class ReplicaWith : public Replica {
 public:
  ReplicaWith(World& world, std::unique_ptr<OwnStore> store, std::vector<ReplicaOptions> groups)
      : Replica(world, *store, std::move(groups)), store_(std::move(store)) {}

 protected:
  OwnStore& own_store() const { return *store_; }

 private:
  std::unique_ptr<OwnStore> store_;
};

}  // namespace plumbline::replica
