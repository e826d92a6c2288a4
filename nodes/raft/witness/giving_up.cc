#include "nodes/raft/witness/giving_up.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/raft/membership.h"
#include "nodes/raft/quorum.h"

namespace plumbline::witness {
namespace {

// A program that takes all space may leave less than it asks for at a time.
constexpr std::uint64_t kSegmentsLeftOver = 8;

}  // namespace

bool Volume::is_taken_by_others() const {
  const std::uint64_t others = used - std::min(used, own);
  return free < std::min(reserve / 4, kSegmentsLeftOver * segment) && others >= reserve / 2;
}

bool has_stored(const raft::Raft& core, const Holding& holding) {
  const LogIndex stored = std::min(core.commit(), core.durable_index());
  if (core.in_doubt() || stored < std::max(holding.committed, core.base().index)) return false;
  // After a committed entry of a later term, no other entry of the holding can be committed.
  if (holding.last <= stored || core.term_at(stored) > holding.term) return true;
  return holding.last <= core.durable_index() && core.term_at(holding.last) == holding.term;
}

GivingUp::GivingUp(NodeId self, std::vector<Holding> holdings)
    : self_(self), holdings_(std::move(holdings)) {
  PLUMB_ASSERT(!holdings_.empty());
}

void GivingUp::receive(NodeId from, const Answer& answer) {
  if (from == self_) return;
  if (answer.state_bytes) state_bytes_ = answer.state_bytes;
  for (const Copy& copy : answer.copies) {
    if (raft::node_of(copy.configuration, copy.replica) != from) continue;
    Copies& known = copies_[copy.group];
    if (!raft::contains(known.replicas, copy.replica)) known.replicas.push_back(copy.replica);
    if (copy.configuration_index < known.configuration_index) continue;
    known.configuration_index = copy.configuration_index;
    known.configuration = copy.configuration;
  }
}

bool GivingUp::permits(std::uint64_t room) const {
  const auto has_quorum = [this](const Holding& holding) {
    const auto found = copies_.find(holding.group);
    return found != copies_.end() &&
           raft::is_quorum(found->second.configuration, found->second.replicas);
  };
  return state_bytes_ && *state_bytes_ <= room && std::ranges::all_of(holdings_, has_quorum);
}

}  // namespace plumbline::witness
