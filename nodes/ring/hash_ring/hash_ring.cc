// Consistent hashing (Karger et al., STOC 1997). As in Dynamo's preference list, a member has many
// points, and the copies of a key are on the next distinct members.

#include "nodes/ring/hash_ring/hash_ring.h"

#include <nettle/md5.h>

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/little_endian.h"

namespace plumbline::hash_ring {

Position position_of(BytesView text) {
  md5_ctx context{};
  md5_init(&context);
  md5_update(&context, text.size(), reinterpret_cast<const std::uint8_t*>(text.data()));
  char digest[MD5_DIGEST_SIZE];
  md5_digest(&context, sizeof digest, reinterpret_cast<std::uint8_t*>(digest));
  return {load<std::int64_t>(digest), load<std::int64_t>(digest + 8)};
}

HashRing::HashRing(const std::vector<Member>& members, std::uint32_t copies,
                   std::uint32_t points_per_weight, HashFunc hash)
    : hash_(std::move(hash)), owners_(std::min<std::size_t>(copies, members.size())) {
  for (const Member& member : members) {
    PLUMB_ASSERT(member.weight > 0, member.name + " has weight 0");
    for (std::uint64_t i = 0; i < std::uint64_t{member.weight} * points_per_weight; ++i) {
      points_.push_back({hash_(member.name + "-" + std::to_string(i)), member.node});
    }
  }
  // Points at the same position all stay, ordered by node, so the order of `members` has no effect.
  std::sort(points_.begin(), points_.end());
}

std::vector<NodeId> HashRing::owners_of(const Position& position) const {
  std::vector<NodeId> owners;
  auto point = std::upper_bound(
      points_.begin(), points_.end(), position,
      [](const Position& key, const Point& other) { return key < other.position; });
  for (std::size_t seen = 0; seen < points_.size() && owners.size() < owners_; ++seen) {
    if (point == points_.end()) point = points_.begin();
    // Two points of one node are one disk, and must not count as two copies.
    const bool is_new = std::find(owners.begin(), owners.end(), point->node) == owners.end();
    if (is_new) owners.push_back(point->node);
    ++point;
  }
  return owners;
}

std::vector<Position> HashRing::positions() const {
  std::vector<Position> positions;
  for (const Point& point : points_) positions.push_back(point.position);
  return positions;
}

}  // namespace plumbline::hash_ring
