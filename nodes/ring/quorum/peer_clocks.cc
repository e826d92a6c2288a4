#include "nodes/ring/quorum/peer_clocks.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

namespace plumbline::quorum {

// In seconds, the difference of any two times fits into a number.
std::int64_t PeerClocks::seconds_ahead(WallTime theirs, WallTime own) {
  constexpr std::int64_t kSecond = seconds(1).ns;
  const std::int64_t ahead = theirs.ns / kSecond - own.ns / kSecond;
  return std::abs(ahead) > kTolerance.ns / kSecond ? ahead : 0;
}

WallTime PeerClocks::correct(WallTime own, Instant now) const {
  std::vector<WallTime> earlier;
  for (const auto& [node, reading] : readings_) {
    const Duration age = now - reading.at;
    if (seconds_ahead(reading.time, own - age) < 0) earlier.push_back(reading.time + age);
  }
  const std::size_t middle = readings_.size() / 2;
  if (earlier.size() <= middle) return own;
  std::sort(earlier.begin(), earlier.end());
  return earlier[middle];
}

}  // namespace plumbline::quorum
