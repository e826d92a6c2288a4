#pragma once

#include <cstdint>

#include "nodes/raft/raft.h"
#include "nodes/replica/codec.h"

namespace plumbline::replica {

// Whether a message comes from a member of the receiver's group, as far as identities tell.
enum class Kinship : std::uint8_t {
  kSame,  // or nothing tells otherwise
  // Its sender knows the identity of this group, and the receiver did not.
  kTeaches,
  // Its sender leads and does not know the identity that the receiver knows. It may be the first
  // leader of another group: it must not replace entries here.
  kUnproven,
  kOther,
};

// The members of a restored store begin with a provisional identity: its upper half comes from the
// backup, and its lower half is zero. Their first leader draws the lower half.
raft::GroupIdentity provisional_identity(std::uint64_t hash_of_backup);
raft::GroupIdentity final_identity(raft::GroupIdentity provisional, std::uint64_t random);
// Neither unknown nor provisional.
bool is_final(raft::GroupIdentity identity);

// `own`: what the receiver knows; zero: nothing.
Kinship judge(const raft::Raft& receiver, raft::GroupIdentity own, const PeerMessage& message);

// Whether its receiver answers such a message. An answer is never answered.
bool is_request(const PeerMessage& message);

}  // namespace plumbline::replica
