#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "nodes/base/ids.h"

namespace plumbline::harness {

// Follows which nodes lead, from the answers of single nodes. Several may lead: each a shard, or
// one that does not know yet that it was replaced.
class Leaders {
 public:
  void note_leader(NodeId node);
  void note_follower(NodeId node);
  // The node is down or does not answer. If it leads again later, that is no failover.
  void note_silence(NodeId node) { leading_.erase(node); }
  // The cluster is set up. Failovers count from now on.
  void begin();

  bool leads(NodeId node) const { return leading_.contains(node); }
  // It has led, and was neither seen to go on nor to follow another node.
  bool is_silent(NodeId node) const { return holders_.contains(node) && !leads(node); }
  // The node that leads, if no other one does or has a shard.
  std::optional<NodeId> sole() const {
    return leading_.size() == 1 && !has_shards_ ? current() : std::nullopt;
  }
  bool was_any_seen() const { return !holders_.empty(); }
  // How often a node has taken over.
  std::uint64_t failovers() const { return failovers_; }
  // The one that has taken over last. With shards, the first one from `node` on.
  std::optional<NodeId> current(NodeId from = {}) const;

 private:
  std::set<NodeId> leading_;
  // The nodes that have led and were not seen to follow another since, each with its turn.
  std::map<NodeId, std::uint64_t> holders_;
  std::uint64_t turns_ = 0;
  std::uint64_t failovers_ = 0;
  bool has_shards_ = false;
};

}  // namespace plumbline::harness
