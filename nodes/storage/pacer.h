#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/base/time.h"

namespace plumbline::storage {

// Slows a writer down by many short pauses while the tables lag, before it has to stop for long.
class Pacer {
 public:
  struct Lag {
    int new_tables = 0;                   // that no compaction has read; commits stop at 30
    std::uint64_t percent_in_memory = 0;  // of one full layer; commits stop by 350
  };

  // Counts a commit. True: it is time for take_pause().
  bool add(std::uint64_t bytes) { return (bytes_ += bytes) >= kBytesPerPause; }

  // A byte costs the square of the lag in nanoseconds: from 1 GB/s down to 3 MB/s.
  Duration take_pause(const Lag& lag) {
    const auto of_memory = (static_cast<std::int64_t>(lag.percent_in_memory) - kFreePercent) / 5;
    const std::int64_t steps = std::clamp<std::int64_t>(
        std::max<std::int64_t>(lag.new_tables - kFreeTables, of_memory), 0, kStepsMax);
    const auto bytes = static_cast<std::int64_t>(std::exchange(bytes_, 0));
    return std::min(nanoseconds(bytes * steps * steps), kPauseMax);
  }

 private:
  static constexpr std::uint64_t kBytesPerPause = 32 << 10;
  static constexpr int kFreeTables = 12;
  static constexpr std::int64_t kFreePercent = 180;
  static constexpr std::int64_t kStepsMax = 18;
  static constexpr Duration kPauseMax = milliseconds(100);

  std::uint64_t bytes_ = 0;
};

}  // namespace plumbline::storage
