#pragma once

#include <compare>
#include <cstdint>
#include <optional>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::quorum {

// A hybrid logical timestamp: near the time of day where clocks permit, and greater than every
// version that its write could know. No two writes have the same one (R-ring-26).
struct Version {
  std::int64_t time = 0;      // nanoseconds since 1970
  std::uint64_t counter = 0;  // distinguishes versions of the same time
  NodeId node;                // the coordinator, with its incarnation
  Incarnation incarnation;

  auto operator<=>(const Version&) const = default;
};

// What one owner has of a key. Without a value, the key was deleted; with a version of node 0,
// the owner has no record of it.
struct Copy {
  Version version;
  std::optional<Bytes> value;
  // The latest delete that this copy includes. A Merger never sees values from before it.
  Version removed;

  bool is_tombstone() const { return !value && version.node; }
  friend bool operator==(const Copy&, const Copy&) = default;
};

// Gives versions to the writes of one coordinator.
class HybridClock {
 public:
  HybridClock(NodeId node, Incarnation incarnation)
      : last_{.node = node, .incarnation = incarnation} {}

  // Greater than `after`, and than all versions before. `now` may be wrong by any amount.
  Version next(WallTime now, const Version& after);
  // All later versions have at least this time.
  void advance_to(std::int64_t time) {
    if (time > last_.time) last_.time = time;
  }

 private:
  Version last_;
};

}  // namespace plumbline::quorum
