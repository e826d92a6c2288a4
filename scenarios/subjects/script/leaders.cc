#include "scenarios/subjects/script/leaders.h"

#include <algorithm>

namespace plumbline::harness {

void Leaders::note_leader(NodeId node) {
  // Without shards, a node that leads again after another one has taken over anew.
  const bool returns =
      leading_.empty() && !has_shards_ && holders_.contains(node) && holders_[node] != turns_;
  leading_.insert(node);
  if (holders_.contains(node) && !returns) return;
  if (!holders_.empty()) ++failovers_;
  holders_[node] = ++turns_;
}

void Leaders::note_follower(NodeId node) {
  leading_.erase(node);
  if (!leading_.empty()) holders_.erase(node);
}

void Leaders::begin() {
  failovers_ = 0;
  has_shards_ = leading_.size() > 1;
}

std::optional<NodeId> Leaders::current(NodeId from) const {
  if (leading_.empty()) return std::nullopt;
  if (!has_shards_)
    return *std::ranges::max_element(leading_, {}, [this](NodeId one) { return holders_.at(one); });
  const auto next = leading_.lower_bound(from);
  return next == leading_.end() ? *leading_.begin() : *next;
}

}  // namespace plumbline::harness
