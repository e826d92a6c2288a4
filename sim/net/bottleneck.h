#pragma once

#include <cstdint>
#include <deque>
#include <utility>

#include "nodes/base/time.h"
#include "nodes/base/unique_function.h"
#include "sim/engine.h"

namespace plumbline::sim {

// One direction of a node's link to the network: a queue that is emptied at a limited rate.
//
// Invariants: 1. parcels leave in the order in which they have come; 2. without a limit the queue
// is empty; 3. only the first parcel has an event, at which its last byte leaves.
class Bottleneck {
 public:
  // A message, or a packet of a stream.
  struct Parcel {
    std::uint64_t bytes = 0;
    std::uint32_t to = 0;  // the index of the machine
    // Its connection has ended, so it takes no time. Absent: it always takes its time.
    UniqueFunction<bool()> is_void;
    UniqueFunction<void()> travel;  // after the last bottleneck
  };

  Bottleneck(Engine& engine, UniqueFunction<void(Parcel)> next)
      : engine_(engine), next_(std::move(next)) {}
  Bottleneck(const Bottleneck&) = delete;
  Bottleneck& operator=(const Bottleneck&) = delete;

  // Zero: no limit. The first parcel begins again at the new rate.
  void set_rate(std::uint64_t bytes_per_second);
  std::uint64_t rate() const { return rate_; }
  // How long a parcel that comes now would wait.
  Duration backlog() const { return time_for(bytes_); }
  void push(Parcel parcel);

 private:
  Duration time_for(std::uint64_t bytes) const;
  void pass_first();
  void advance();

  Engine& engine_;
  UniqueFunction<void(Parcel)> next_;
  std::uint64_t rate_ = 0;
  std::deque<Parcel> queue_;
  std::uint64_t bytes_ = 0;
  EventHandle first_leaves_;
};

}  // namespace plumbline::sim
