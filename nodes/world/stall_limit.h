#pragma once

#include <algorithm>

#include "nodes/world/clients.h"
#include "nodes/world/memory_budget.h"

namespace plumbline {

// How long a client may make no progress while others wait for the memory that it holds.
inline constexpr Duration kStallMax = seconds(10);
inline constexpr Duration kCheckStallEvery = seconds(1);

// Whether a client that has stalled in this way keeps others waiting.
inline bool hinders_others(const MemoryBudget& memory, Stall stall) {
  using enum MemoryUse;
  if (stall == Stall::kReading) return memory.is_short(kAnswer) || memory.is_short(kRelayed);
  return memory.is_short(kEarly) || memory.is_short(kRequest) || memory.is_short(kForwarded);
}

// A TimeLimit for one read or write for a client that holds memory. It breaks the connection after
// `silence`, or after kStallMax if the client keeps others waiting.
class StallLimit {
 public:
  // `place` may be null. REQUIRES: it and the stream outlive this.
  StallLimit(World& world, Stream& stream, ClientPlace* place, Stall stall, Duration silence)
      : world_(world), stream_(stream), place_(place), stall_(stall), silence_(silence) {
    check_after(kStallMax - kCheckStallEvery);
  }
  ~StallLimit() { world_.tasks.cancel_timer(timer_); }
  StallLimit(const StallLimit&) = delete;
  StallLimit& operator=(const StallLimit&) = delete;

 private:
  // A late timer counts only as its planned time: a pause of the node is not the client's fault.
  void check_after(Duration time) {
    time = std::min(time, silence_ - waited_);
    waited_ = waited_ + time;
    timer_ = world_.tasks.call_at(world_.clock.now() + time, [this] { check(); });
  }

  void check() {
    const bool hinders = waited_ >= kStallMax && hinders_others(*memory_of(world_), stall_);
    if (waited_ < silence_ && !hinders) return check_after(kCheckStallEvery);
    if (place_ != nullptr) place_->report(stall_, world_.clock.now());
    stream_.reset();
  }

  World& world_;
  Stream& stream_;
  ClientPlace* const place_;
  const Stall stall_;
  const Duration silence_;
  Duration waited_ = {};  // when the timer fires
  TimerId timer_;
};

}  // namespace plumbline
