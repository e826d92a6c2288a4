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

  // Programs may use the node in place of its Replica.
  operator Replica&() { return replica_; }
  operator const Replica&() const { return replica_; }
  Group* group(GroupId id) { return replica_.group(id); }
  const Group* group(GroupId id) const { return replica_.group(id); }
  HostedGroups* hosted() { return replica_.hosted(); }
  const HostedGroups* hosted() const { return replica_.hosted(); }
  const raft::Raft* core() const { return replica_.core(); }
  const machine::Machine& state() const { return replica_.state(); }
  const StateMachine& machine() const { return replica_.machine(); }
  LogIndex applied() const { return replica_.applied(); }
  const ReplicaOptions& options() const { return replica_.options(); }
  std::string describe() const { return replica_.describe(); }
  bool is_full() const { return replica_.is_full(); }
  std::uint64_t log_bytes() const { return replica_.log_bytes(); }
  void wind_down(UniqueFunction<void()> done) { replica_.wind_down(std::move(done)); }
  static constexpr const char* kLogDirectory = Replica::kLogDirectory;
  static constexpr const char* kSnapshotDirectory = Replica::kSnapshotDirectory;

 protected:
  OwnStore& own_store() const { return *store_; }

 private:
  Replica replica_;
  std::unique_ptr<OwnStore> store_;  // destroyed first, because its services refer to the groups
};

}  // namespace plumbline::replica
