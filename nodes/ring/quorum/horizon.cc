#include "nodes/ring/quorum/horizon.h"

#include <algorithm>

namespace plumbline::quorum {

void Horizon::pass_time(Duration elapsed, std::int64_t newest_tombstone, Duration ttl) {
  if (mark > fence) {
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
  return origin == Origin::kWriter && copy.version.time < fence;
}

bool Horizon::is_obsolete(const Copy& copy) const { return copy.version.time < floor; }

}  // namespace plumbline::quorum
