#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/ring/hash_ring/layout.h"
#include "nodes/ring/quorum/version.h"

namespace plumbline::ring {

// For each range of a layout, the sum of the hashes of this node's copies. One pass over the rows
// counts them; from then on each write updates its sum, so that a comparison reads no data.
class Digests {
 public:
  struct Totals {
    std::uint64_t pairs = 0;
    std::uint64_t tombstones = 0;
    std::uint64_t bytes = 0;
    std::int64_t newest_tombstone = -1;  // the time of its version
  };

  Digests() = default;
  Digests(const hash_ring::Layout& layout, NodeId self);
  // Keeps the sums. REQUIRES: the layout has the same ranges as before.
  void follow(const hash_ring::Layout& layout, NodeId self);

  // The rows before this one are counted.
  const Bytes& counted_until() const { return counted_until_; }
  void count_until(Bytes row) { counted_until_ = std::move(row); }
  bool is_complete() const;
  // `stored` is the value of the copy's row.
  void add(std::size_t range, const quorum::Copy& copy, BytesView stored);
  void subtract(std::size_t range, const quorum::Copy& copy, BytesView stored);

  // The ranges that `target` owns and `source` serves reads of. One of both is this node.
  const std::vector<std::size_t>& shared(NodeId source, NodeId target) const;
  std::uint64_t of_range(std::size_t range) const { return sums_[range]; }
  // Nothing unless is_complete().
  std::optional<std::uint64_t> of_shared(NodeId source, NodeId target) const;
  const Totals& totals() const { return totals_; }

 private:
  std::vector<std::uint64_t> sums_;
  std::map<std::pair<NodeId, NodeId>, std::vector<std::size_t>> shared_;
  Bytes counted_until_;
  Totals totals_;
};

}  // namespace plumbline::ring
