#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "nodes/replica/replica.h"

namespace plumbline::replica {

// A Replica that owns the Store (store.h) that it replicates. It is a subclass because programs
// convert pointers to the nodes of stores into pointers to a Replica. It overrides nothing.
template <class OwnStore>
class StoreNode : public Replica {
 public:
  StoreNode(World& world, std::unique_ptr<OwnStore> store, std::vector<ReplicaOptions> groups)
      : Replica(world, *store, std::move(groups)), store_(std::move(store)) {}

 protected:
  OwnStore& own_store() const { return *store_; }

 private:
  std::unique_ptr<OwnStore> store_;  // destroyed first, because its services refer to the groups
};

}  // namespace plumbline::replica
