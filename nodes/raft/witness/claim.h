#pragma once

#include <cstdint>

#include "nodes/raft/raft.h"

namespace plumbline::witness {

// What a replica knew to be committed while it was in `term`.
//
// If a majority has gone back in time, the group has two histories. Both may use the same terms,
// and then equal indices and terms no longer prove equal logs. But the histories have recorded
// different starts, so their configurations differ.
struct Claim {
  Term term;
  LogIndex commit;
  Term commit_term;
  std::uint32_t configuration = 0;  // checksum of the one in force at `commit`

  friend bool operator==(const Claim&, const Claim&) = default;
};

Claim claim_of(const raft::Raft& core);

// Whether the leader's log is known to lack what the claim calls committed.
bool contradicts(const raft::Raft& leader, const Claim& claim);

}  // namespace plumbline::witness
