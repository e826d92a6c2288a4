#include "nodes/raft/witness/past.h"

namespace plumbline::witness {

void Past::add_start(std::uint32_t token, std::uint64_t synced) {
  if (recent.size() == kStartsKept) recent.erase(recent.begin());
  recent.push_back({token, synced});
  ++starts;
}

raft::Start Past::latest() const {
  return recent.empty() ? raft::Start() : raft::Start{starts, recent.back().token};
}

bool Past::includes(const Mark& mark, std::uint64_t synced) const {
  // The disk was copied before that start, or emptied after it.
  if (mark.start.number > starts) return false;
  const std::size_t later = starts - mark.start.number;
  if (later >= recent.size()) return true;
  const std::size_t at = recent.size() - 1 - later;
  // A copy of a running node has the token of that start, but lacks what was synced afterwards.
  const std::uint64_t reached = later == 0 ? synced : recent[at + 1].synced;
  return recent[at].token == mark.start.token && reached >= mark.synced;
}

}  // namespace plumbline::witness
