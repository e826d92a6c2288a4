#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"

namespace plumbline::hash_ring {

// A place on the ring: an MD5 digest as two little-endian numbers with sign.
struct Position {
  std::int64_t first = 0;
  std::int64_t second = 0;

  auto operator<=>(const Position&) const = default;
};
// Places keys and members on the ring. It must give the same results in every process.
using HashFunc = std::function<Position(BytesView text)>;
// The default: MD5.
Position position_of(BytesView text);

struct Member {
  NodeId node;
  std::string name;  // decides where its points are
  std::uint32_t weight = 1;

  friend bool operator==(const Member&, const Member&) = default;
};

// Which nodes keep the copies of a key. A value: rings with equal arguments name the same owners.
//
// Each member has points on the ring, in proportion to its weight. The points after a key's
// position name its owners (R-ring-10, R-ring-18).
class HashRing {
 public:
  // Of ten members with this many, the largest has less than 1.25 times the mean load.
  static constexpr std::uint32_t kPointsPerWeight = 256;

  // REQUIRES: at least one member, none of weight 0, and no two of the same name.
  HashRing(const std::vector<Member>& members, std::uint32_t copies,
           std::uint32_t points_per_weight = kPointsPerWeight, HashFunc hash = position_of);

  // As many distinct nodes as there are copies, the key's holder first. With fewer members, all.
  std::vector<NodeId> owners_of(const Position& position) const;
  std::vector<NodeId> owners_of(BytesView key) const { return owners_of(hash_(key)); }
  // Of all points, in order. The owners change only there.
  std::vector<Position> positions() const;

 private:
  struct Point {
    Position position;
    NodeId node;
    auto operator<=>(const Point&) const = default;
  };

  HashFunc hash_;
  std::vector<Point> points_;  // in order
  std::size_t owners_;         // of each key
};

}  // namespace plumbline::hash_ring
