#include "nodes/raft/witness/founding.h"

namespace plumbline::witness {

void Founding::receive(NodeId from, const Stamp& stamp) {
  has_store_[from] = static_cast<bool>(stamp.identity);
  const bool counts_this_node = stamp.identity && stamp.seat;
  // The only first member cannot be late, because no store begins without it.
  is_late_ = is_late_ || (counts_this_node && !options_.others.empty());
  if (counts_this_node || stamp.returns) {
    know_store_.insert(from);
  } else {
    know_store_.erase(from);
  }
}

std::set<NodeId> Founding::awaited(const std::set<NodeId>& greeted) const {
  std::set<NodeId> nodes = options_.others;
  std::erase_if(nodes,
                [this](NodeId one) { return has_store_.contains(one) && !has_store_.at(one); });
  // This node is one of the majority.
  if (is_confirmed_ && 2 * nodes.size() <= options_.others.size()) nodes.clear();
  for (const NodeId node : greeted) {
    if (!has_store_.contains(node)) nodes.insert(node);
  }
  // A node that knows of an existing store holds back the vote even after its answer.
  nodes.insert(know_store_.begin(), know_store_.end());
  return nodes;
}

bool Founding::may_vote(Instant now, const std::set<NodeId>& greeted) const {
  if (is_late_) return true;
  return now >= options_.listens_until && !lacks_confirmation() && awaited(greeted).empty();
}

}  // namespace plumbline::witness
