#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "nodes/partition/node.h"
#include "scenarios/partition/audit.h"
#include "scenarios/raft/raft_cluster.h"

namespace plumbline::scenarios {

// Simulated nodes of a partitioned store, with the invariants of partitions beside those of Raft.
class PartitionCluster final : public RaftCluster {
 public:
  PartitionCluster(const System& system, const Scenario& scenario, sim::Options options);

  void after_event(NodeId node) override;
  void at_end() override;
  std::optional<Violation> violation() const override;
  // Also: no change or transaction is open, and each node has the replicas that the registry lists.
  bool has_recovered(const std::set<NodeId>& outside) const override;
  std::string not_recovered(const std::set<NodeId>& outside) const override;

 private:
  std::unique_ptr<replica::Replica> make(World& world, replica::ReplicaOptions replica);
  // Null while it is down.
  const partition::Node* node_on(NodeId node) const;
  std::string unfinished(const std::set<NodeId>& outside) const;
  void take_violation();

  PartitionAudit audit_;
  LogIndex registry_checked_;
  std::optional<Violation> found_;
};

}  // namespace plumbline::scenarios
