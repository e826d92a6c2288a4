#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "nodes/ring/hash_ring/record.h"
#include "nodes/ring/quorum/plan.h"

namespace plumbline::hash_ring {

// The positions from `begin` up to the next range, which all have the same owners.
struct Range {
  Position begin;
  quorum::Plan plan;
};

// A record, worked out: who reads and writes each range, and when a step of a change is done. A
// node is *whole* unless it has begun with an empty disk and has not been refilled yet.
class Layout {
 public:
  Layout() = default;  // has no ranges
  // REQUIRES: there is no problem_of() the record.
  Layout(const Record& record, const HashFunc& hash);

  // In order; the first begins at the least position.
  const std::vector<Range>& ranges() const { return ranges_; }
  std::size_t index_of(const Position& position) const;
  const quorum::Plan& plan_of(const Position& position) const {
    return ranges_[index_of(position)].plan;
  }

  // Whether a whole node has all that it gains in this step. It has copied from `sources`, which
  // were whole and had this record on their disks.
  bool has_copied(NodeId node, const std::set<NodeId>& sources) const;
  // Whether a node that began empty has all that an earlier disk of it may have acknowledged. It
  // also has the copies of `empty`, which were not whole. When it has those of all owners,
  // nothing more exists; this is how a new ring begins.
  bool is_refilled(NodeId node, const std::set<NodeId>& sources,
                   const std::set<NodeId>& empty) const;
  // The nodes of `stored` have this record on their disks; for those of `copied`, has_copied().
  bool is_step_done(const std::set<NodeId>& stored, const std::set<NodeId>& copied) const;

 private:
  bool gains(NodeId node, const quorum::Plan& plan) const;

  Step step_ = Step::kStable;
  std::vector<Range> ranges_;
};

}  // namespace plumbline::hash_ring
