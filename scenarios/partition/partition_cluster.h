#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "nodes/partition/node.h"
#include "scenarios/partition/audit.h"
#include "scenarios/raft/raft_cluster.h"

namespace plumbline::scenarios {

// Simulated nodes of a partitioned store, with the invariants of partitions beside those of Raft.
class PartitionCluster : public RaftCluster {
 public:
  PartitionCluster(const System& system, const Scenario& scenario, sim::Options options);

  // They count as changing until the partitions can lose another disk.
  Members members() const override;
  // An operator drains the node that the request would take away.
  void ask(const MemberWish& wish, WishDone done) override;

  void after_event(NodeId node) override;
  void at_end() override;
  std::optional<Violation> violation() const override;
  // Also: no change or transaction is open, and each replica that the registry lists exists.
  bool has_recovered(const std::set<NodeId>& outside) const override;
  std::string not_recovered(const std::set<NodeId>& outside) const override;

 protected:
  bool can_afford(FaultKind kind, NodeId node) const override;
  sim::DiskState sibling_disk(NodeId node, std::uint64_t seed) override;

 private:
  bool has_its_disk(const mkv::Replica& replica) const;
  bool can_lose_a_disk() const;
  void check_departures(const partition::Node& own);
  std::unique_ptr<replica::Replica> make(World& world, replica::ReplicaOptions replica);
  // Null while it is down.
  const partition::Node* node_on(NodeId node) const;
  std::string unfinished(const std::set<NodeId>& outside) const;
  void take_violation();

  PartitionAudit audit_;
  LogIndex registry_checked_;
  NodeId to_drain_;
  bool makes_sibling_ = false;
  std::optional<Violation> found_;
};

}  // namespace plumbline::scenarios
