// Which replicas have the committed entries of a node's copy on their disks.

#include <algorithm>

#include "nodes/raft/membership.h"
#include "scenarios/stores/invariants/raft_invariants.h"

namespace plumbline::scenarios {

std::optional<RaftInvariants::Copy> RaftInvariants::copy_on(NodeId node) const {
  const auto is_there = [node](const raft::Seat& seat) { return seat.node == node; };
  if (std::none_of(members_.seats.begin(), members_.seats.end(), is_there)) return std::nullopt;
  Copy copy{.members = members_};
  const Mirror& own = *std::ranges::find(mirrors_, node, &Mirror::node);
  if (raft::is_member(members_, own.replica))
    copy.last = std::min(own.durable, LogIndex(committed_.size()));
  while (copy.last && !own.holds(copy.last, committed_[copy.last.value - 1].entry))
    copy.last = copy.last.previous();
  copy.needs_snapshot = std::ranges::any_of(
      mirrors_, [&](const Mirror& other) { return other.node != node && other.base > copy.last; });
  return copy;
}

std::map<NodeId, ReplicaId> RaftInvariants::holders_of(LogIndex committed) const {
  std::map<NodeId, ReplicaId> holders;
  for (const Mirror& mirror : mirrors_) {
    if (has_synced(mirror, committed, committed_.at(committed.value - 1).entry))
      holders[mirror.node] = mirror.replica;
  }
  return holders;
}

}  // namespace plumbline::scenarios
