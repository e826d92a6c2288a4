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
  // The store is made of the node's world and `arguments`.
  template <class... Arguments>
  StoreNode(World& world, std::vector<ReplicaOptions> groups, Arguments&&... arguments)
      : StoreNode(make(world, std::forward<Arguments>(arguments)...), std::move(groups)) {}

 protected:
  OwnStore& own_store() const { return *store_; }

 private:
  struct Made {
    std::shared_ptr<HeldSpace> disk;
    std::unique_ptr<OwnStore> store;
  };

  template <class... Arguments>
  static Made make(World& world, Arguments&&... arguments) {
    auto disk = HeldSpace::make(world);
    auto store = std::make_unique<OwnStore>(disk->world(), std::forward<Arguments>(arguments)...);
    return {std::move(disk), std::move(store)};
  }
  StoreNode(Made made, std::vector<ReplicaOptions> groups)
      : Replica(std::move(made.disk), *made.store, std::move(groups)),
        store_(std::move(made.store)) {}

  std::unique_ptr<OwnStore> store_;  // destroyed first, because its services refer to the groups
};

}  // namespace plumbline::replica
