#pragma once

#include <cstdint>

#include "nodes/raft/witness/claim.h"
#include "nodes/raft/witness/past.h"

namespace plumbline::witness {

// Precedes each message between two nodes. Replicas are those of the nodes' first group.
struct Stamp {
  // About the sender.
  std::uint32_t protocol = raft::kFirstProtocol;  // It supports protocols up to this one.
  raft::GroupIdentity identity;                   // It belongs to this store, or to none yet.
  std::uint32_t life = 0;                         // It has drawn this number at its start.
  Mark own;                                       // Its disk has reached this state.
  Claim claim;                                    // It knows that this much is committed.
  bool leads = false;                             // It is the leader.
  bool returns = false;  // Its replica has forgotten something, and it needs a new one.
  bool asks = false;     // It requests a stamp in return.

  // About the sender's configuration.
  ReplicaId next_id;          // The next new replica will get this number.
  bool is_committed = false;  // The configuration is committed.
  bool lacks_starts = false;  // The receiver was a voter before starts were recorded.

  // About the receiver.
  std::uint32_t heard_life = 0;  // Its last stamp that reached the sender had this `life`.
  ReplicaId seat;                // This is its latest replica in that configuration.
  InlineVector<Mark, 4> marks;   // The sender knows that its disk has reached these states.
  bool contradicts = false;      // The sender leads, and lacks what the receiver has committed.

  friend bool operator==(const Stamp&, const Stamp&) = default;
};

}  // namespace plumbline::witness
