#include "nodes/raft/witness/founding.h"

namespace plumbline::witness {

void Founding::receive(NodeId from, const Stamp& stamp) {
  answered_.insert(from);
  const bool counts_this_node = stamp.identity && stamp.seat;
  // The only first member cannot be late, because no store begins without it.
  is_late_ = is_late_ || (counts_this_node && !options_.others.empty());
  if (counts_this_node || stamp.returns) {
    know_store_.insert(from);
  } else {
    know_store_.erase(from);
  }
}

void Founding::receive_unstamped(NodeId from) {
  answered_.insert(from);
  is_late_ = is_late_ || !options_.others.empty();
}

std::set<NodeId> Founding::awaited(const std::set<NodeId>& greeted) const {
  const auto has_answered = [this](NodeId node) { return answered_.contains(node); };
  std::set<NodeId> nodes = options_.others;
  std::erase_if(nodes, has_answered);
  // A majority of the first members is enough. This node is one of them.
  if (!options_.needs_all && 2 * nodes.size() <= options_.others.size()) nodes.clear();
  nodes.insert(greeted.begin(), greeted.end());
  std::erase_if(nodes, has_answered);
  // A node that knows of an existing store holds back the vote even after its answer.
  nodes.insert(know_store_.begin(), know_store_.end());
  return nodes;
}

bool Founding::may_vote(Instant now, const std::set<NodeId>& greeted) const {
  return is_late_ || (now >= options_.listens_until && awaited(greeted).empty());
}

}  // namespace plumbline::witness
