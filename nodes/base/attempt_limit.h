#pragma once

#include <algorithm>
#include <cstdint>

#include "nodes/base/time.h"

namespace plumbline {

// The time limits for the attempts of one request. They grow with every fourth attempt that has run
// out of time, because otherwise a client would never get the answer of a server that is just slow.
class AttemptLimit {
 public:
  AttemptLimit(Duration first, Instant deadline) : first_(first), deadline_(deadline) {}

  // Returns when the attempt must end.
  Instant begin(Instant now) {
    end_ = std::min(deadline_, now + first_ * (1 + timeouts_ / kTimeoutsPerStep));
    return end_;
  }
  void end(Instant now) { timeouts_ += now >= end_ ? 1 : 0; }

 private:
  static constexpr std::int64_t kTimeoutsPerStep = 4;

  Duration first_;
  Instant deadline_;
  Instant end_;
  std::int64_t timeouts_ = 0;
};

}  // namespace plumbline
