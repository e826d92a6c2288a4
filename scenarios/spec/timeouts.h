#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// By how much the silence timeout can exceed the election timeout.
inline std::int64_t grace_ms(const ClusterSpec& cluster) {
  return std::max<std::int64_t>(cluster.silence_timeout_ms.high - cluster.election_timeout_ms.low,
                                0);
}

// Bounds of liveness begin this long after the last fault. A leader that receives nothing uses up
// its grace before it steps down, and only then does that of its followers begin.
inline std::int64_t detection_ms(const ClusterSpec& cluster) { return 2 * grace_ms(cluster); }

// The time in which a sender waits for a healthy network: one round trip for each full window.
inline Duration sending_time(const Scenario& drawn, std::size_t bytes) {
  const std::int64_t windows = static_cast<std::int64_t>(bytes) / drawn.network.window_bytes.low;
  return microseconds(2 * drawn.network.latency_us.high) * windows;
}

// After this time without a fault, a strict run expects an answer to each request.
inline Duration settling_time(const Scenario& drawn) {
  const ClusterSpec& cluster = drawn.cluster;
  return milliseconds(drawn.settle_ms.value_or(2'000 + 4 * cluster.election_timeout_ms.low +
                                               detection_ms(cluster)));
}

}  // namespace plumbline::scenarios
