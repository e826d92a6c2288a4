#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "nodes/raft/raft.h"
#include "nodes/raft/witness/stamp.h"

namespace plumbline::witness {

// What one node knows of the disks of the others, and what follows from their knowledge of its own.
// README.md has the rules.
class Witness {
 public:
  struct Options {
    std::uint32_t protocol = raft::kFirstProtocol;
    std::uint32_t life = 0;  // random, and not zero
    bool founds = false;     // with an empty disk, it takes itself for one of the first members
    // For so long a node must ask for a new replica, while its old replica is silent.
    Duration silence;
  };
  // The node at the time of a call.
  struct Local {
    const raft::Raft& core;
    raft::GroupIdentity identity;
    std::uint64_t synced = 0;
    Instant now;
  };
  // Only after kDeliver may the message that follows the stamp reach a Raft core.
  enum class Verdict : std::uint8_t {
    kDeliver,
    kDrop,
    kSenderReturns,       // the first stamp that says so
    kSenderContradicted,  // the same
    kForgotten,           // this node; store past(), and start again
    kSeated,              // this node is a new replica; store past(), and start again
    kContradicted,        // this node must halt
  };
  struct Peer {
    std::uint32_t life = 0;
    std::uint32_t protocol = 0;  // zero: not announced
    // Of its last two starts, the later one first: a late message may still raise the earlier one.
    Mark latest;
    Mark earlier;
    // Its request for a new replica: the start that asks, and its first and last message.
    raft::Start asking;
    Term asked_in;  // that this node led meanwhile; otherwise another leader may have answered
    Instant asked_first;
    Instant asked_last;
    // What this node has compared with its log, as the leader of `compared_in`.
    Claim compared;
    Term compared_in;
    bool is_contradicted = false;
    ReplicaId asked_for = {};  // the node's latest replica during that request
  };

  // `past` is durable, and ends with the present start.
  Witness(const Options& options, Past past);

  Stamp stamp_for(NodeId to, const Local& local);
  Verdict receive(NodeId from, const Stamp& stamp, const Local& local);
  // The message comes from a release that knows only the first protocol.
  Verdict receive_unstamped(NodeId from);
  // What this node has to propose now, if it leads. A replica that `is_needed` is not replaced.
  std::optional<raft::ChangeMembers> next_change(
      const raft::Raft& core, const std::function<bool(ReplicaId)>& is_needed = {}) const;

  // Otherwise no message of its Raft cores may leave.
  bool takes_part() const { return takes_part_; }
  const Past& past() const { return past_; }
  // The nodes from which a message has arrived since the start.
  const std::map<NodeId, Peer>& peers() const { return peers_; }

 private:
  bool has_forgotten(const Stamp& stamp, const Local& local) const;
  bool is_overruled(const Mark& mark, const Stamp& stamp, const Local& local) const;
  Verdict await_seat(const Stamp& stamp);
  // changes.cc
  std::uint32_t common_protocol(const raft::Configuration& configuration) const;
  std::optional<raft::Start> start_to_record(const raft::Seat& seat, const raft::Raft& core) const;

  Options options_;
  Past past_;
  bool takes_part_;
  Claim claim_;
  std::map<NodeId, Peer> peers_;
};

}  // namespace plumbline::witness
