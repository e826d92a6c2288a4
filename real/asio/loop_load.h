#pragma once

#include <cstdint>

#include "nodes/base/time.h"

namespace plumbline::real {

// Decides whether a node's connections should be on its connection threads. A handover costs each
// request two changes of threads, which pays only if the loop is nearly busy, requests share these
// changes, and the loop need not share its core. So one client never pays, however fast it is.
class LoopLoad {
 public:
  static constexpr Duration kPeriod = milliseconds(100);

  struct Period {
    // A turn is one run of the loop's ready tasks. `distance` counts the node's answers since the
    // last one on the same connection, including this one.
    void add_answer(bool is_first_of_turn, std::uint64_t distance) {
      constexpr std::uint64_t kClientsOfCrowd = 4;
      ++answers;
      if (!is_first_of_turn || distance >= kClientsOfCrowd) ++concurrent;
    }

    Duration time;
    Duration cpu_time;   // of the loop and all connection threads
    Duration idle_time;  // of all cores of the machine
    std::uint64_t answers = 0;
    std::uint64_t concurrent = 0;  // of these, with other requests under way
  };

  bool is_busy() const { return is_busy_; }

  void add(const Period& period) {
    const std::int64_t percent = period.cpu_time.ns * 100 / period.time.ns;
    // What other threads and programs leave. It hardly depends on where the connections are.
    const std::int64_t available = percent + period.idle_time.ns * 100 / period.time.ns;
    const bool has_cores = available >= (is_busy_ ? 80 : 90);
    // A long answer may be two writes in one turn, so half is not enough.
    const bool is_concurrent = period.concurrent * 5 > period.answers * 3;
    // A client that waits for each answer cannot keep more than one core busy.
    const bool has_work =
        (is_busy_ && percent > 100) || (is_concurrent && percent >= (is_busy_ ? 30 : 60));
    is_busy_ = has_work && has_cores;
  }

 private:
  bool is_busy_ = false;
};

}  // namespace plumbline::real
