#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/raft/invariant_names.h"
#include "nodes/raft/types.h"
#include "nodes/replica/replica.h"
#include "scenarios/run/violation.h"
#include "scenarios/stores/invariants/mirror.h"
#include "sim/world.h"

namespace plumbline::scenarios {

// The state invariants of one Raft group, checked over all replicas of a simulated cluster after
// every event (I1 to I9, I11) and, sampled, against what a loss of power would leave at that
// instant (I10). It sees the nodes' own cores, so it speaks long before a client could notice.
// Whatever it knows is kept here, outside of the nodes: what a node has forgotten in a crash still
// binds it.
class RaftInvariants {
 public:
  // How often a node's durable bytes were changed behind its back, under the identity that it has
  // now.
  using Damages = std::function<std::uint64_t(NodeId)>;

  RaftInvariants(sim::Simulation& simulation, const std::vector<NodeId>& nodes, GroupId group,
                 Damages damages);
  // For a hosted group that has just begun on the nodes of this one.
  RaftInvariants for_hosted(GroupId group) const;

  // Nothing for a message that the checks do not need.
  static std::optional<replica::GroupMessage> decode(std::string_view kind, BytesView payload);
  // Of every such message of this group as it leaves.
  void message_sent(NodeId from, raft::Message message);
  void after_event(NodeId node);
  // When the run is over: compares every log as a whole, and each disk with what its node believes
  // of it.
  void at_end();

  const std::optional<Violation>& violation() const { return violation_; }
  std::uint64_t durable_images_checked() const { return images_checked_; }
  // While this holds for a node, it counts as down, with the disk that it had before.
  using IsLeftOut = std::function<bool(NodeId)>;
  void leave_out(IsLeftOut is_left_out) { is_left_out_ = std::move(is_left_out); }

  // What a member has of this group.
  struct Copy {
    raft::Configuration members;  // the latest that are committed
    LogIndex last = {};           // the last committed entry that it has synced; zero: none
    bool needs_snapshot = false;  // another replica has compacted the entry after that
  };
  // Nothing if the node has no seat in the group.
  std::optional<Copy> copy_on(NodeId node) const;
  // The replicas that have synced this committed entry, also on a disk that is lost since.
  std::map<NodeId, ReplicaId> holders_of(LogIndex committed) const;

 private:
  Mirror* find(NodeId node);
  Mirror* find(ReplicaId replica);
  // Its member on the node; nullptr while that is down.
  const replica::Group* member(NodeId node) const;
  void fail(const char* property, std::string sentence);
  const std::string& name(NodeId node) const { return simulation_.name(node); }
  static std::string at(LogIndex index) { return std::to_string(index.value); }
  Harm harm_to(const Mirror& mirror) const;

  // log_matching.cc: I3.
  void observe_start(Mirror& mirror, const replica::Group& member);
  void check_restart(Mirror& mirror, const replica::Group& member);
  void observe_log(Mirror& mirror, const raft::Raft& core);
  void observe_base(Mirror& mirror, const raft::Raft& core);
  void compare_log_from(Mirror& mirror, const raft::Raft& core, LogIndex first);
  void know_entry(const Mirror& mirror, const raft::Raft& core, LogIndex index);
  // configurations.cc: I9.
  void know_configuration(const Mirror& mirror, const raft::Raft& core, LogIndex index);
  void observe_snapshot(Mirror& mirror, const raft::Raft& core);
  void check_configuration(const Mirror& mirror, const raft::SnapshotMeta& meta);
  // elections.cc: I1, I4, I8.
  void observe_leadership(Mirror& mirror, const raft::Raft& core);
  void check_elected(const raft::Raft& core, const std::string& who);
  void observe_vote(const raft::Message& message);
  void observe_vote_request(const raft::Message& message);
  // commits.cc: I5, I6, I7, I11.
  void observe_commit(Mirror& mirror, const raft::Raft& core);
  void first_commit(const Mirror& mirror, const raft::Raft& core, LogIndex index);
  void observe_progress(const Mirror& mirror, const raft::Raft& core);
  void observe_matches(Mirror& mirror, const raft::Raft& core);
  void observe_applied(Mirror& mirror, const replica::Group& member);
  // promises.cc: I10.
  struct Image;
  Image recover_image(const Mirror& mirror) const;
  void check_promise(const Mirror& mirror, const raft::Raft& core, const raft::Message& message);
  bool has_synced(const Mirror& mirror, LogIndex index, const LoggedEntry& entry) const;
  void check_durable_image(Mirror& mirror);
  void check_durable_tail(Mirror& mirror);
  void check_further_entries(const Mirror& mirror, const Image& image);
  // rare_moments.cc
  bool has_reached_rare_probe();
  void check_disk_at_rare_moment(Mirror& mirror, const raft::Raft& core);
  void check_quorum_at_rare_moment(Mirror& mirror, const raft::Raft& core);
  std::vector<raft::Raft> copy_smallest_quorum(const raft::Raft& core);

  sim::Simulation& simulation_;
  GroupId group_;
  bool is_hosted_ = false;
  Damages damages_;
  IsLeftOut is_left_out_;
  std::vector<Mirror> mirrors_;
  std::vector<Mirror> replaced_;  // of replicas whose nodes now run other ones
  std::optional<Violation> violation_;

  std::map<Term, NodeId> leaders_;
  std::map<std::pair<Term, ReplicaId>, ReplicaId> votes_;
  std::set<std::pair<Term, ReplicaId>> successors_;  // that the leader of a term has asked to stand
  struct Known {
    std::uint64_t payload = 0;
    LoggedEntry previous;
  };
  std::map<std::pair<LogIndex, Term>, Known> known_;
  struct Committed {
    LoggedEntry entry;
    Term in;  // the term in which it was committed, which binds the leaders of later ones
    LogIndex configuration;  // the last configuration entry up to this one
  };
  std::vector<Committed> committed_;
  raft::Configuration members_;  // at the last of them
  LogIndex members_index_;
  struct Digest {
    std::uint64_t digest = 0;
    NodeId node;
  };
  std::map<LogIndex, Digest> digests_;
  std::vector<raft::Message> promises_;  // sent in the event that is running
  std::uint64_t promises_seen_ = 0;
  std::uint64_t images_checked_ = 0;
  // After the last event. Hosted groups share theirs, so that only one checks the disk.
  using ProbeCounts = std::vector<std::uint64_t>;
  ProbeCounts probe_counts_;
  std::shared_ptr<ProbeCounts> hosted_probe_counts_ = std::make_shared<ProbeCounts>();
  std::uint64_t overlapping_syncs_ = 0;  // that ended while later entries waited for theirs
};

}  // namespace plumbline::scenarios
