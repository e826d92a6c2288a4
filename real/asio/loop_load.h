#pragma once

#include <cstdint>

#include "nodes/base/time.h"

namespace plumbline::real {

// Decides whether a node's connections should be on its connection threads. A handover costs each
// request two changes of threads, which pays only if the loop is nearly busy and requests share
// these changes. So one client never pays for it, however fast it is.
class LoopLoad {
 public:
  static constexpr Duration kPeriod = milliseconds(100);

  struct Period {
    Duration time;
    Duration cpu_time;  // of the loop and all connection threads
    std::uint64_t answers = 0;
    std::uint64_t turns = 0;  // of the loop, with at least one answer
  };

  bool is_busy() const { return is_busy_; }

  void add(const Period& period) {
    const std::int64_t percent = period.cpu_time.ns * 100 / period.time.ns;
    const std::uint64_t tenths_per_turn =
        period.turns == 0 ? 0 : period.answers * 10 / period.turns;
    // Threads that keep up make the batches short. More than one core cannot be one client's work.
    is_busy_ = is_busy_ ? percent > 100 || (percent >= 30 && tenths_per_turn >= 15)
                        : percent >= 60 && tenths_per_turn >= 30;
  }

 private:
  bool is_busy_ = false;
};

}  // namespace plumbline::real
