#include "nodes/ring/digests.h"

#include <algorithm>

#include "nodes/base/hash.h"
#include "nodes/ring/codec.h"

namespace plumbline::ring {

Digests::Digests(const hash_ring::Layout& layout, NodeId self)
    : sums_(layout.ranges().size()), counted_until_(kCopiesBegin) {
  follow(layout, self);
}

void Digests::follow(const hash_ring::Layout& layout, NodeId self) {
  shared_.clear();
  for (std::size_t range = 0; range < sums_.size(); ++range) {
    const quorum::Plan& plan = layout.ranges()[range].plan;
    if (!plan.has(self)) continue;
    for (const NodeId source : plan.readers.nodes) shared_[{source, self}].push_back(range);
    if (!plan.readers.has(self)) continue;
    for (const NodeId target : plan.readers.nodes) shared_[{self, target}].push_back(range);
    for (const NodeId target : plan.others.nodes) {
      if (!plan.readers.has(target)) shared_[{self, target}].push_back(range);
    }
  }
}

bool Digests::is_complete() const { return counted_until_ == kCopiesEnd; }

void Digests::add(std::size_t range, const quorum::Copy& copy, BytesView stored) {
  sums_[range] += hash_bytes(stored);
  totals_.bytes += stored.size();
  ++(copy.value ? totals_.pairs : totals_.tombstones);
  if (!copy.value) totals_.newest_tombstone = std::max(totals_.newest_tombstone, copy.version.time);
}

void Digests::subtract(std::size_t range, const quorum::Copy& copy, BytesView stored) {
  sums_[range] -= hash_bytes(stored);
  totals_.bytes -= stored.size();
  --(copy.value ? totals_.pairs : totals_.tombstones);
}

const std::vector<std::size_t>& Digests::shared(NodeId source, NodeId target) const {
  static const std::vector<std::size_t> kNone;
  const auto found = shared_.find({source, target});
  return found == shared_.end() ? kNone : found->second;
}

std::optional<std::uint64_t> Digests::of_shared(NodeId source, NodeId target) const {
  if (!is_complete()) return std::nullopt;
  std::uint64_t sum = 0;
  for (const std::size_t range : shared(source, target)) sum += sums_[range];
  return sum;
}

}  // namespace plumbline::ring
