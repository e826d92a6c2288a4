#pragma once

#include <cstdint>

#include "nodes/replica/group.h"

namespace plumbline::service {

// Measures the time in which a store keeps its clients from renewing their leases and keys. No
// deadline may run in that time, so the store subtracts it from its clock.
//
// Invariant: the time between two calls counts for deadlines only if clients could renew at both.
// So the node's clock, less stopped(), never goes back.
class DeadlineClock {
 public:
  // What a client needs for a renewal.
  enum class Needs : std::uint8_t {
    kAnswer,  // The node neither waits for the members of a new cluster nor has found a rival.
    kWrite,   // In addition, a quorum has space, the log advances, and no repair slows it.
  };

  // REQUIRES: both outlive this.
  DeadlineClock(const Clock& clock, const replica::Group& group, Needs needs)
      : clock_(clock), group_(group), needs_(needs), looked_at_(clock.now()) {}

  // In all, since the start of the node. Call it before each use of the time, and several times a
  // second. With kWrite, a caller that is held up for longer takes the store for stalled.
  Duration stopped();

 private:
  bool admits_clients() const;
  bool takes_writes(Instant now);

  const Clock& clock_;
  const replica::Group& group_;
  const Needs needs_;
  Instant looked_at_;
  bool was_running_ = true;
  Duration stopped_ = {};
  LogIndex applied_;
  Instant advanced_at_ = looked_at_;  // or when the log last had nothing to apply
};

}  // namespace plumbline::service
