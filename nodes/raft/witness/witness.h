#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "nodes/raft/raft.h"
#include "nodes/raft/witness/stamp.h"

namespace plumbline::witness {

// Notices that this node's disk has gone back in time, before Raft can break a promise.
//
// Node 2 has synced 90 records, and its stamps show that to node 1. An operator then starts node 2
// on a copy that has only 70. The next stamp from node 1 carries the mark with 90. Node 2 does not
// find that state in its past, so receive() returns kForgotten. The node sets its data aside, and
// asks for a new replica. When that is committed, receive() returns kSeated.
//
// README.md has the rules, and a table of all verdicts.
class Witness {
 public:
  struct Options {
    std::uint32_t protocol = raft::kFirstProtocol;  // The node supports protocols up to this one.
    std::uint32_t life = 0;  // Each start draws this number anew. It is not zero.
    bool founds = false;     // With an empty disk, the node acts as one of the first members.
    // A leader replaces a replica only after its node has asked for this duration, without a
    // message from the old replica in between.
    Duration silence;
  };
  // The caller passes the present state of this node with each call.
  struct Local {
    const raft::Raft& core;        // This core belongs to the node's first group.
    raft::GroupIdentity identity;  // It is zero until the node has the identity of its store.
    std::uint64_t synced = 0;      // The node's log has synced this number of records.
    Instant now;                   // The time measures how long a peer has asked.
  };
  enum class Verdict : std::uint8_t {
    // The message after the stamp may reach a Raft core. All other verdicts drop it.
    kDeliver,
    // The sender or this node does not take part. The caller has nothing more to do.
    kDrop,
    // The sender has begun to ask for a new replica. Its further requests get kDrop.
    kSenderReturns,
    // The sender has committed entries that this leader lacks. Its further messages get kDrop,
    // until the term changes or the sender restarts.
    kSenderContradicted,
    // This node has lost votes or entries. The caller must store past(), and restart the node.
    kForgotten,
    // This node has received its new replica. The caller must store past(), and restart the node.
    kSeated,
    // The leader lacks entries that this node has committed. The node must halt, to preserve them.
    kContradicted,
  };
  // This node keeps these facts about each other node, in memory only.
  struct Peer {
    std::uint32_t life = 0;      // The peer's last stamp had this Stamp::life.
    std::uint32_t protocol = 0;  // It is zero until the peer has announced its protocol.
    // These are the highest marks of the peer's last two starts. The earlier one is kept because a
    // late message may still raise it.
    Mark latest;
    Mark earlier;
    raft::Start asking;  // This start of the peer asks for a new replica. It is empty if none does.
    // This node led this term at the last request; it is zero otherwise. When it changes, the wait
    // begins again, because another leader may have answered.
    Term asked_in;
    Instant asked_first;  // The wait of Options::silence began at this time.
    Instant asked_last;   // The last request arrived at this time.
    Claim compared;       // This node has last compared this claim of the peer with its own log.
    Term compared_in;     // This node led this term then. The result holds in no other.
    bool is_contradicted = false;  // This node's log lacked what that claim calls committed.
    ReplicaId asked_for = {};      // This was the peer's latest replica at its last request.
  };

  // `past` is durable, and ends with the present start.
  Witness(const Options& options, Past past);

  Stamp stamp_for(NodeId to, const Local& local);
  Verdict receive(NodeId from, const Stamp& stamp, const Local& local);
  // The node gives up its state (giving_up.h). The caller must then store past(), and restart it.
  void give_up();
  // What this node has to propose now, if it leads. A replica that `is_needed` is not replaced.
  std::optional<raft::ChangeMembers> next_change(
      const raft::Raft& core, const std::function<bool(ReplicaId)>& is_needed = {}) const;

  // This node has just founded the store, which begins with the protocol of the founders that have
  // come. Otherwise a first member that never arrives could not be replaced.
  void begin_new_store() { has_founded_ = true; }

  // While this is false, the caller must send no message of the node's Raft cores.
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
  bool has_founded_ = false;
  Claim claim_;
  std::map<NodeId, Peer> peers_;
};

}  // namespace plumbline::witness
