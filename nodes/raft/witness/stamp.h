#pragma once

#include <cstdint>

#include "nodes/raft/witness/claim.h"
#include "nodes/raft/witness/past.h"

namespace plumbline::witness {

// Precedes each message between two nodes. Replicas are those of the nodes' first group.
struct Stamp {
  // About the sender.
  std::uint32_t protocol = raft::kFirstProtocol;  // the latest one that it supports
  raft::GroupIdentity identity;
  std::uint32_t life = 0;  // differs between its starts
  Mark own;
  Claim claim;
  bool leads = false;
  bool returns = false;  // its replica has forgotten something, and it needs a new one
  bool asks = false;     // for a stamp in return

  // About the sender's configuration.
  ReplicaId next_id;
  bool is_committed = false;
  bool lacks_starts = false;  // the receiver was a voter before starts were recorded

  // About the receiver.
  std::uint32_t heard_life = 0;
  ReplicaId seat;  // its latest replica in that configuration
  InlineVector<Mark, 4> marks;
  bool contradicts = false;  // the sender leads, and lacks what the receiver has committed

  friend bool operator==(const Stamp&, const Stamp&) = default;
};

}  // namespace plumbline::witness
