#pragma once

#include <map>
#include <set>
#include <utility>

#include "nodes/raft/witness/stamp.h"

namespace plumbline::witness {

// Decides when a first member with an empty disk may vote, and so help to found a store.
//
// Suppose that nodes 1 and 2 of a store lose their disks. They are a majority of its first members,
// so Raft alone would let them found a second store. Only node 3 knows better. So they vote only
// when all first members have answered that they have no store.
//
// If the operator confirms that the store is new, a majority is enough. Even then, a node first
// listens for the calls of a store, and waits for the answer of each peer that it has reached.
class Founding {
 public:
  struct Options {
    std::set<NodeId> others;  // the other first members
    Instant listens_until;
    bool needs_confirmation = false;  // see ReplicaOptions
  };

  explicit Founding(Options options) : options_(std::move(options)) {}

  void receive(NodeId from, const Stamp& stamp);
  void confirm() { is_confirmed_ = true; }

  // The nodes whose answer is needed. `greeted`: see ReplicaOptions.
  std::set<NodeId> awaited(const std::set<NodeId>& greeted) const;
  bool lacks_confirmation() const { return options_.needs_confirmation && !is_confirmed_; }
  bool may_vote(Instant now, const std::set<NodeId>& greeted) const;
  bool is_late() const { return is_late_; }

 private:
  Options options_;
  std::map<NodeId, bool> has_store_;  // by the last answer of each node
  std::set<NodeId> know_store_;  // but have not shown yet that this node has forgotten something
  bool is_late_ = false;         // the other first members have founded the store already
  bool is_confirmed_ = false;
};

}  // namespace plumbline::witness
