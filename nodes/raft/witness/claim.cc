#include "nodes/raft/witness/claim.h"

#include "nodes/base/crc32c.h"

namespace plumbline::witness {
namespace {

std::uint32_t checksum_of(const raft::Configuration& configuration) {
  return crc32c(raft::encode(configuration).view());
}

}  // namespace

Claim claim_of(const raft::Raft& core) {
  return {core.term(), core.commit(), core.term_at(core.commit()),
          checksum_of(core.configuration_at(core.commit()))};
}

// A leader has all that was committed up to its term (thesis 3.6.3). Entry 1 comes from the options
// of each founder, not from a leader.
bool contradicts(const raft::Raft& leader, const Claim& claim) {
  if (claim.term > leader.term() || claim.commit <= LogIndex(1)) return false;
  if (claim.commit > leader.last_index()) return true;
  const raft::SnapshotMeta& base = leader.base();
  if (claim.commit < base.index) {
    return base.configuration_index <= claim.commit &&
           checksum_of(base.configuration) != claim.configuration;
  }
  return leader.term_at(claim.commit) != claim.commit_term ||
         checksum_of(leader.configuration_at(claim.commit)) != claim.configuration;
}

}  // namespace plumbline::witness
