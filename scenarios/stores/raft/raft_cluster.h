#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "nodes/replica/replica.h"
#include "scenarios/client/operator.h"
#include "scenarios/cluster/group.h"
#include "scenarios/run/sim_cluster.h"
#include "scenarios/stores/invariants/all_groups.h"
#include "scenarios/stores/raft/deletion_check.h"
#include "scenarios/stores/raft/planned_cost.h"
#include "scenarios/stores/raft/replica_system.h"
#include "sim/disk/disk_state.h"

namespace plumbline::scenarios {

// A simulated cluster whose nodes are replicas of one Raft group, or of several. It knows the
// members and the leader of the first, checks the invariants of Raft for each group after each
// event, and judges recovery by what the replicas of all groups have applied.
class RaftCluster : public SimCluster, public Group {
 public:
  static constexpr std::uint32_t kOperator = 100;

  // The fixed groups have the numbers from 1 on. Hosted groups are found when they begin.
  RaftCluster(const System& system, const Scenario& scenario, sim::Options options,
              MakeReplica make_replica, std::uint32_t groups = 1);

  // Of the node as it starts now.
  replica::ReplicaOptions options_of(NodeId node) const;
  // The replica that runs on a node and has recovered; nullptr while there is none.
  const replica::Replica* replica_on(NodeId node) const;
  // Whether the group counts the node among its members, under the identity that it has now.
  bool is_member(NodeId node) const;
  // How often the disk was changed under the node's present identity; a wipe is more than once.
  std::uint64_t damages(NodeId node) const override;

  bool can(FaultKind kind) const override { return kind != FaultKind::kPreempt; }
  std::optional<NodeId> leader() const override { return leader_of(GroupId(1)); }
  void wipe(NodeId node) override;
  Group* group() override { return this; }
  bool copy_disk(const Fault& fault, NodeId node) override;
  bool may_make_mistake(const Fault& fault, NodeId node) const override;

  Members members() const override;
  void ask(const MemberWish& wish, WishDone done) override;
  void ask_to_lead(NodeId node, WishDone done) override;
  void renew(NodeId node) override;
  bool retire(NodeId node) override;
  void insert_other_disk(NodeId node) override;
  void insert_own_disk(NodeId node) override;

  void after_event(NodeId node) override;
  void message_sent(NodeId from, std::string_view kind, BytesView payload) override;
  void at_end() override;
  std::optional<Violation> violation() const override;
  void add_to(RunResult& result) const override;
  std::string describe(NodeId node) const override;
  std::string status_of(NodeId node) const override;
  std::uint64_t signature() const override;
  // The digest and the members of each group. System::memory is asked once the node has recovered,
  // and its parts without a version get the applied index of the first group.
  std::vector<MemoryPart> memory_of(NodeId node) const override;
  bool save_memory(NodeId node) override;
  bool promises_service() const override { return true; }
  bool is_healthy(NodeId node) const override;
  bool must_serve(const std::set<NodeId>& healthy) const override;
  bool may_hold_up_others(NodeId node) const override;
  // Also a learner, unless it becomes a voter by itself.
  bool is_in_service(NodeId node) override;

  bool may_halt(NodeId node, const std::string& reason) const override;
  bool has_recovered(const std::set<NodeId>& outside) const override;
  std::vector<Stall> stalls(const std::set<NodeId>& outside) const override;
  std::optional<std::string> new_election(const std::set<NodeId>& outside) override;
  bool has_stopped_for_damage() const override;

 protected:
  std::map<NodeId, replica::NodeAddresses> addresses() const;
  std::unique_ptr<Node> make_node(World& world) override;
  bool may_start(NodeId node) const override;
  void wind_down(NodeId node, UniqueFunction<void()> done) override;
  sim::Area area_of(Structure where) const override;
  bool has_any(NodeId node, Structure where) const override;
  bool can_afford(FaultKind kind, NodeId node) const override;
  void disk_changed(NodeId node, FaultKind kind, bool undone) override;
  sim::DiskState sibling_disk(NodeId node, std::uint64_t seed) override;
  // Its disk has gone back in time, and it is not a new replica yet. It is no member meanwhile.
  bool is_forgetful(NodeId node) const;
  // Whether these nodes have a majority of the group, in each configuration that one of them has.
  bool has_quorum(GroupId group, const std::set<NodeId>& healthy) const;
  // With which the operator changes the members now. Empty: the store needs none.
  virtual std::string operator_token() const { return {}; }

 private:
  // No member of a run gets a number above it.
  static constexpr std::uint32_t kNeverAdded = 1'000'000;

  // Who a node is when it starts. A spare is nobody.
  struct Identity {
    ReplicaId replica;
    bool joins = false;  // was no member of the first configuration
    TrueTime since;
    ReplicaId in_options = {};  // if the node has returned as another replica by itself
    ReplicaId forgetful = {};   // its last replica that has forgotten something
    std::uint64_t missed_files = 0;
    // A founder without an identity takes the marks of another store for signs of an emptied disk.
    // It has no data to give up, and is treated like an emptied member.
    bool looks_emptied = false;
    bool has_had_entries = false;   // of a leader, on its disk
    bool has_lacked_space = false;  // and has given up its present replica for that
  };
  // What an operator has copied.
  struct Copy {
    ReplicaId replica;
    std::uint32_t starts = 0;
    LogIndex last_index = {};  // zero: the node did not run
    TrueTime taken = {};
  };
  // A wish is made for the members as they are, and refused when they are others by then.
  struct PendingWish {
    NodeId about;
    LogIndex meant;  // index of the configuration that it was made for
  };

  // The core that knows most to be committed, of all that are up.
  const raft::Raft* best_informed() const;
  // The identity under which the node is a member; zero when under none. Of two, the earlier.
  ReplicaId identity_in(const raft::Configuration& configuration, NodeId node) const;
  bool was_overtaken(const MemberWish& wish, const raft::Configuration& configuration) const;
  bool has_quorum_up(const raft::Configuration& configuration) const;
  // Whether a wish is open that the group may still grant; to `node`, to make it a member.
  bool may_yet_change(const raft::Raft& best) const;
  bool may_yet_add(NodeId node) const;
  void provide_spares();
  void follow_members();
  void check_planned_cost(NodeId node);
  void check_stop_note(NodeId node);
  void fail(const char* property, std::string sentence);

  // mistakes.cc
  void plan_upgrade();
  bool must_know_starts() const;
  bool is_sound(NodeId node, const raft::Raft& leader) const;
  bool is_calm() const;
  void follow_healing(NodeId node);
  void check_forgetful(NodeId from, std::string_view kind, BytesView payload);
  std::optional<NodeId> find_unhealed(const std::set<NodeId>& outside) const;

  // recovery.cc
  // The member of a group on a node; nullptr while there is none that has recovered.
  const replica::Group* member_on(NodeId node, GroupId group) const;
  std::optional<NodeId> leader_of(GroupId group) const;
  bool has_recovered(GroupId group, const std::set<NodeId>& outside) const;
  std::vector<Stall> stalls_of(GroupId group, const std::set<NodeId>& outside) const;
  bool is_in_doubt(NodeId node) const;
  std::vector<GroupId> groups() const;
  const raft::Configuration* hosted_members(GroupId group) const;
  bool is_member(NodeId node, GroupId group) const;
  bool has_refused_its_log(NodeId node) const;
  bool may_stay_down(NodeId node) const;

  MakeReplica make_replica_;
  std::map<NodeId, Identity> identities_;
  std::map<ReplicaId, NodeId> seats_;  // of all identities that there ever were
  std::deque<Operator::Wish> wishes_;  // that the operator has not seen yet
  std::uint64_t next_wish_ = 1;
  std::map<std::uint64_t, PendingWish> pending_wishes_;
  std::map<NodeId, sim::DiskState> own_disks_;  // of nodes with the disk of another store
  std::uint64_t other_stores_ = 0;
  std::uint32_t fixed_groups_;
  AllGroups invariants_;
  DeletionCheck deletions_{*this, invariants_};
  std::optional<PlannedCost> planned_cost_;  // of the first group, where the limits apply
  std::optional<Violation> failure_;         // of the checks of this class
  std::map<std::pair<std::uint32_t, NodeId>, Copy> copies_;  // by fault and node
  std::set<NodeId> outdated_;                                // they know only the first protocol
  // The first leader after the last fault that must lead on, and the term that it led then.
  std::optional<NodeId> steady_leader_;
  Term steady_term_;
  std::map<NodeId, World*> worlds_;  // valid while the node is up
};

// Whether a node that halted for this reason says what the log's format lists under "Refused".
bool is_refusal(std::string_view reason);

// Of a node of the first configuration, where a replica's id is its node's number.
replica::ReplicaOptions simulated_replica_options(const Scenario& scenario, NodeId node);

}  // namespace plumbline::scenarios
