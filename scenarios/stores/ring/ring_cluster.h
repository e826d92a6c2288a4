#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "nodes/ring/node.h"
#include "scenarios/run/sim_cluster.h"
#include "scenarios/stores/ring/ring_audit.h"
#include "scenarios/system/group_observer.h"

namespace plumbline::scenarios {

// A simulated ring with its discovery, its spares, and the invariant "same-owners": nodes of one
// epoch have the same record, and name the owners that the definition of the ring gives.
// Another one is "healthy-member-stays": a node stays whole unless something happens to its disk.
class RingCluster : public SimCluster {
 public:
  RingCluster(const System& system, const Scenario& scenario, sim::Options options);

  bool can(FaultKind kind) const override;
  Group* group() override { return operator_; }
  void wipe(NodeId node) override;

  void after_event(NodeId node) override;
  void at_end() override;
  void add_to(RunResult& result) const override { result.checks.insert("invariants of the ring"); }
  std::optional<Violation> violation() const override { return violation_; }
  std::string describe(NodeId node) const override;
  std::string status_of(NodeId node) const override;
  bool may_halt(NodeId node, const std::string& reason) const override;
  bool is_in_service(NodeId node) override;
  bool promises_service() const override { return true; }
  bool is_healthy(NodeId node) const override;
  bool must_serve(const std::set<NodeId>& healthy) const override;
  bool may_hold_up_others(NodeId /*node*/) const override { return false; }
  bool has_recovered(const std::set<NodeId>& outside) const override;
  std::vector<Stall> stalls(const std::set<NodeId>& outside) const override;

 private:
  std::unique_ptr<Node> make_node(World& world) override;
  void wind_down(NodeId node, UniqueFunction<void()> done) override;
  bool may_start(NodeId node) const override;
  bool can_afford(FaultKind kind, NodeId node) const override;
  void disk_changed(NodeId node, FaultKind kind, bool undone) override;
  sim::DiskState sibling_disk(NodeId node, std::uint64_t seed) override;
  void check_health(NodeId node, const ring::LocalKVRepo& local);
  void check_replacement(const ring::Node& joining);
  void fail(const char* property, std::string sentence);
  std::set<NodeId> with_spares(std::set<NodeId> outside) const;
  // Null for any other node, and for one that is down.
  const ring::Node* ring_node(NodeId node) const;

  RingAudit audit_;
  std::map<NodeId, World*> worlds_;  // valid while the node is up
  GroupObserver* operator_ = nullptr;
  std::set<NodeId> were_whole_;
  std::set<NodeId> may_refill_;  // an operator has taken data from their disks
  std::map<NodeId, std::uint64_t> checked_epochs_;
  // From each time on: when the node will next ask its discovery.
  std::map<NodeId, std::map<TrueTime, Instant>> fetches_;
  std::map<std::uint64_t, hash_ring::Record> records_;  // by epoch
  std::optional<Violation> violation_;
};

}  // namespace plumbline::scenarios
