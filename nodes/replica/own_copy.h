#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "network/wire/messages.pb.h"
#include "nodes/fiber/sync.h"
#include "nodes/raft/witness/giving_up.h"
#include "nodes/replica/attendance.h"
#include "nodes/replica/group.h"
#include "nodes/replica/node_log.h"

namespace plumbline::replica {

// Gives up the state of a node if it needs a snapshot that does not fit beside that state, and
// answers other nodes that consider the same: the shell of witness::GivingUp.
//
// Invariant: when the node gives up its state, the log of each group ends with the entry about
// which the other nodes have answered.
class OwnCopy {
 public:
  struct Ports {
    // All groups that run, with the first one at the front.
    std::function<std::vector<Group*>()> groups;
    // Null if it does not run.
    std::function<Group*(GroupId)> find;
    // At the leader of the first group: about the size of the state that this node would receive.
    std::function<std::uint64_t(NodeId)> state_bytes;
  };

  OwnCopy(Attendance& attendance, NodeLog& log, Ports ports);

  // Called again and again while the disk is full.
  void disk_stays_full();
  // False: it is no message about copies.
  bool receive(NodeId from, BytesView payload);
  // For a moment, no group may take further entries.
  bool is_frozen() const { return is_frozen_; }

 private:
  bool needs_space_for_snapshot() const;
  void consider(Yield& yield);
  std::optional<witness::Volume> measure(Yield& yield);
  std::vector<witness::Holding> holdings() const;
  bool ask_others(Yield& yield, std::uint64_t room);
  bool has_not_grown() const;
  void answer(NodeId from, const wire::CopyQuestion& question);

  World& world_;
  Attendance& attendance_;
  NodeLog& log_;
  const Ports ports_;
  bool considers_ = false;
  bool is_frozen_ = false;
  std::uint64_t rounds_ = 0;
  std::uint64_t round_ = 0;  // a random name, because an answer may arrive after a restart
  std::optional<witness::GivingUp> giving_up_;
  fiber::Event answered_;
};

}  // namespace plumbline::replica
