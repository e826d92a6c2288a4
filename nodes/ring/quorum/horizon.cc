// A tombstone may be removed only when no older value of its key can arrive any more. A grace
// period alone cannot ensure that, because a node or a message may be late by any time.
//
// 1. Mark: coordinators make their new versions later than the tombstones.
// 2. Fence: owners refuse earlier versions from writers and hints.
// 3. Floor: all members have exchanged the earlier versions, and the tombstones are removed.

#include "nodes/ring/quorum/horizon.h"

#include <algorithm>

namespace plumbline::quorum {

void Horizon::pass_time(Duration elapsed, std::int64_t newest_tombstone, Duration ttl) {
  if (mark > fence) {
    // The wait lets open writes and hints arrive. A short one refuses more of them, but is safe.
    waited = waited + elapsed;
    if (waited >= ttl) fence = mark;
  } else if (newest_tombstone >= fence) {
    mark = newest_tombstone + 1;
    waited = {};
  }
}

void Horizon::raise_fence(std::int64_t time) {
  fence = std::max(fence, time);
  mark = std::max(mark, fence);
}

bool Horizon::refuses(const Copy& copy, Origin origin) const {
  // Copies from other owners pass the fence, because step 3 needs them to reach every owner.
  return origin == Origin::kWriter && copy.version.time < fence;
}

bool Horizon::is_obsolete(const Copy& copy) const { return copy.version.time < floor; }

}  // namespace plumbline::quorum
