#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "nodes/replica/hosted_groups.h"
#include "nodes/replica/replica.h"

namespace plumbline::replica::test {

// The smallest store with hosted groups. Each counts its commands. The engine is a map in memory
// that a flush writes into one file. New groups have the replicas 1 to 3 on the nodes 1 to 3.
class Store final : public GroupHost, public Replica {
 public:
  struct Row {
    LogIndex applied;
    std::uint64_t count = 0;
    std::uint64_t digest = 0;
  };

  Store(World& world, ReplicaOptions options);

  // A command that also begins this group, as a split does.
  static Blob split(GroupId child);
  // A command that ends the replica that applies it, and has no other effect.
  static Blob end_replica() { return Blob("end"); }
  void create(GroupId id);

  World& world;
  std::map<GroupId, Row> rows;
  bool is_started = false;
  int snapshots_loaded = 0;

 private:
  class Tally;

  Status open(Yield& yield) override;
  Status flush(Yield& yield) override;
  std::unique_ptr<machine::Machine> make_machine(GroupId group) override;
  bool may_join(GroupId /*group*/, ReplicaId /*self*/) override { return true; }
  void started() override { is_started = true; }
  void ended(GroupId group) override { rows.erase(group); }
};

}  // namespace plumbline::replica::test
