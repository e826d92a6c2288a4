#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "nodes/partition/node.h"
#include "nodes/storage/engine.h"
#include "scenarios/stores/partition/audit.h"
#include "scenarios/stores/partition/planner_audit.h"
#include "scenarios/stores/partition/watched_store.h"
#include "scenarios/stores/raft/raft_cluster.h"

namespace plumbline::scenarios {

// Flushes, compactions and reads from tables occur in short runs too.
inline constexpr storage::EngineOptions kSmallPartitionEngine{
    .flush_bytes = 32 << 10, .cache_bytes = 64 << 10, .table_bytes = 32 << 10};

// Simulated nodes of a partitioned store, with the invariants of partitions beside those of Raft.
class PartitionCluster : public RaftCluster {
 public:
  PartitionCluster(const System& system, const Scenario& scenario, sim::Options options);

  // They count as changing until the partitions can lose another disk.
  Members members() const override;
  // An operator drains the node that the request would take away.
  void ask(const MemberWish& wish, WishDone done) override;

  void start(NodeId node) override;

  void after_event(NodeId node) override;
  void at_end() override;
  std::optional<Violation> violation() const override;
  // Also: no change or transaction is open, and each replica that the registry lists exists.
  bool has_recovered(const std::set<NodeId>& outside) const override;
  std::vector<Stall> stalls(const std::set<NodeId>& outside) const override;

  // Null unless the option page_rows is set.
  const StoreMirror* mirror_of(NodeId node) const {
    return mirrors_.contains(node) ? mirrors_.at(node).get() : nullptr;
  }

 protected:
  std::string operator_token() const override;
  bool must_serve(const std::set<NodeId>& healthy) const override;
  bool may_hold_up_others(NodeId node) const override;
  bool can_afford(FaultKind kind, NodeId node) const override;
  sim::DiskState sibling_disk(NodeId node, std::uint64_t seed) override;

 private:
  bool has_its_disk(const mkv::Replica& replica) const;
  bool can_lose_a_disk() const;
  void check_departures(const partition::Node& own);
  std::unique_ptr<replica::Replica> make(World& world, replica::ReplicaOptions replica);
  std::unique_ptr<state_store::StateStore> make_watched_store(World& world);
  pipeline::Stage make_slow_stage(World& world);
  void check_resets(const placement::Registry& registry);
  void check_merge(const mkv::Step& step);
  void follow_in_sync_sets(const partition::Node& own);
  void follow_promotions(const placement::Registry& registry);
  // Null while it is down.
  const partition::Node* node_on(NodeId node) const;
  std::optional<Stall> unfinished(const std::set<NodeId>& outside) const;
  void sample_for_planner();
  std::optional<Stall> unplanned(const std::set<NodeId>& outside) const;
  void take_violation();

  PartitionAudit audit_;
  PlannerAudit planner_{scenario(), audit_};
  TrueTime next_sample_;
  LogIndex registry_checked_;
  NodeId to_drain_;
  std::map<NodeId, std::uint64_t> registry_digests_;
  std::map<NodeId, std::shared_ptr<StoreMirror>> mirrors_;
  std::map<GroupId, LogIndex> awaiting_votes_;  // the last write under the policy two-phase
  std::uint64_t arrivals_ = 0;                  // at slow stages
  NodeId stopped_;                              // until a promotion has ended
  bool resumes_ = false;                        // no fault keeps that node down
  bool makes_sibling_ = false;
  std::optional<Violation> found_;
};

partition::Options simulated_partition_options(const Scenario& scenario, NodeId node);

}  // namespace plumbline::scenarios
