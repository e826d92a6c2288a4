#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/fiber/sync.h"
#include "nodes/raft/witness/founding.h"
#include "nodes/raft/witness/witness.h"
#include "nodes/replica/group.h"
#include "nodes/replica/held_space.h"
#include "nodes/replica/node_log.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

// Whether a node may take part in its groups, and as which replica: the shell of
// nodes/raft/witness. It is the Transport of all groups of the node, so no message passes without a
// stamp. Only a store whose logs are all in memory has no past to check, and uses no stamps.
class Attendance : public Transport {
 public:
  Attendance(HeldSpace& disk, NodeLog& log);

  // For the groups.
  World& world() { return stamped_world_; }
  void send(NodeId to, MessageLabel label, Bytes payload) override;
  void set_receiver(Receiver receiver) override;

  // The steps of a start, in this order (attendance_start.cc). False: the node halts, or starts
  // again.
  //
  // Before the log is opened. `first` is the first group of the node.
  bool open(Yield& yield, Group& first);
  // Files of the log are gone. The node starts again to heal if the others have a leader without
  // it. Otherwise it halts, and changes nothing.
  void give_up_log(Yield& yield, const Error& why);
  // Before the group recovers: decides which replica it is.
  void identify(const GroupLog& found);
  // After all groups have recovered.
  bool record_start(Yield& yield);
  // After set_receiver(): asks the other nodes what they know of this one. Returns when all have
  // answered, or have had the time for it. Messages wait until then: a vote or an acknowledgment
  // could otherwise count before a slower node has reported what this one has forgotten. A node
  // that returns goes on asking.
  void call_roll(Yield& yield);

  bool has_called_roll() const { return !witness_ || (has_called_roll_ && !founding_); }
  // The roll call goes on until witness::Founding lets the node vote.
  bool waits_to_found() const { return founding_.has_value(); }
  // It waits to return, and what it has set aside is more than the log of an empty node.
  bool has_data_aside() const { return has_data_aside_; }
  // The other nodes that have lately asked for a new replica.
  std::set<NodeId> returning_nodes() const;
  // A leader replaces no replica for which this returns true.
  void keep_replicas(std::function<bool(ReplicaId)> is_needed) {
    is_needed_ = std::move(is_needed);
  }
  // For OwnCopy.
  std::set<NodeId> other_nodes() const;
  // The files and folders of the node's state.
  Result<std::vector<std::string>> names_of_replica(Yield& yield) const;
  // This node leads, and would give that node a new replica if it returned without its data.
  bool would_replace(NodeId node) const;
  bool may_give_up() const { return witness_ && takes_part() && options().heals; }
  // The node starts again without its state, and returns as a new replica. It needs
  // `further_bytes` beside the space of that state. REQUIRES: may_give_up().
  void give_up(Yield& yield, std::uint64_t further_bytes);

  bool takes_part() const { return !witness_ || witness_->takes_part(); }
  bool has_forgotten() const { return past_.stage != witness::Past::Stage::kMember; }
  // After each step of the first group.
  void advance();

 private:
  using Verdict = witness::Witness::Verdict;

  const ReplicaOptions& options() const { return group_->options(); }
  witness::Witness::Local local() const;
  bool admit(NodeId from, BytesView& payload);
  void carry_out(Verdict verdict, NodeId from);
  void send_stamp(NodeId to, bool asks);
  void listen_before_founding(Yield& yield);
  void ask_for_seat(Yield& yield);
  void notice(const std::string& text) const;

  // attendance_start.cc
  void prepare_founding();
  Status set_data_aside(Yield& yield);
  Status hold_space_of(Yield& yield, std::vector<std::string> names);
  void store_and_restart(Yield& yield, const std::string& reason);
  bool halt(const std::string& reason);

  HeldSpace& disk_;
  World& world_;
  World stamped_world_;
  NodeLog& log_;
  Group* group_ = nullptr;
  witness::Past past_;
  std::optional<witness::Witness> witness_;
  std::optional<witness::Founding> founding_;
  std::function<bool(ReplicaId)> is_needed_;
  fiber::Event heard_;
  Receiver receiver_;
  bool has_called_roll_ = false;
  bool has_data_aside_ = false;
  std::vector<std::pair<NodeId, Bytes>> waiting_;  // for the end of the roll call
  std::size_t waiting_bytes_ = 0;
  std::uint64_t stamps_sent_ = 0;  // without a message
  std::set<NodeId> told_outdated_;
};

}  // namespace plumbline::replica
