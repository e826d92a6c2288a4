#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "nodes/raft/raft.h"

namespace plumbline::witness {

// What a node reports while it cannot free space on its disk (nodes/log/space.h).
struct Stuck {
  // Zero: the node is not stuck. Otherwise it is the same until the node has made progress.
  std::uint32_t number = 0;
  // Without its files, the node would have space for a state of this size.
  std::uint64_t room = 0;

  friend bool operator==(const Stuck&, const Stuck&) = default;
};

// Decides whether a leader lets a stuck node give up its state. That node deletes its data, and
// returns as a new replica, like one with a lost disk. So the leader allows it only if:
//
//  1. The node has been stuck on the same work for `patience`, so it cannot free space itself.
//  2. The leader's state would fit there. Otherwise an old copy is better than none.
//  3. The other voters have a quorum that is not stuck, and that has stored all entries of the
//     node, and all from before the request. So no entry loses a copy that its commit has counted.
//  4. No other node has given up its state, or lost it, and is not rebuilt yet.
//
// The permission names the number of the request, so it lapses when the node makes progress.
class GivingUp {
 public:
  // The caller passes the present state of the leader's node.
  struct Local {
    const raft::Raft& core;
    Instant now;
    std::uint64_t state_bytes = 0;
    std::set<NodeId> returning = {};  // These nodes ask for a new replica.
    // The nodes share further groups, whose majorities the leader does not know.
    bool needs_all_members = false;
  };

  explicit GivingUp(Duration patience) : patience_(patience) {}

  // For each stamp of a member that takes part.
  void receive(NodeId from, const Stuck& stuck, const raft::Raft& core, Instant now);
  bool has_request_of(NodeId node) const { return requests_.contains(node); }
  // The number of the request that this node may carry out now, or zero.
  std::uint32_t permit(NodeId node, const Local& local);

 private:
  struct Request {
    Stuck stuck;
    Term term;  // This node has led this term since the request began.
    Instant began;
    Instant heard;
    LogIndex last;  // The log ended here when it began.
  };

  bool are_others_healthy(NodeId node, const Request& request, const Local& local) const;
  bool is_other_node_rebuilt(NodeId node, const Local& local) const;

  Duration patience_;
  std::map<NodeId, Request> requests_;
  // This replica has the permission. Until it is replaced, the configuration does not show that.
  ReplicaId permitted_;
};

}  // namespace plumbline::witness
