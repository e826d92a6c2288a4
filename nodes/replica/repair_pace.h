#pragma once

#include <cstdint>

#include "nodes/base/time.h"

namespace plumbline::replica {

// Decides what the repair of one follower may cost its leader: how long the leader keeps the
// entries that the follower lacks, and whether it slows the writers for it. It is a pure core, and
// repairs.h is its shell.
//
// The transfer *gains* on the writers if it delivers more bytes in a second than they write while
// nothing holds them back. Only then can it end without them, and only then are they slowed.
//
// Invariant: while the writers are slowed, they add less than the transfer delivers, and less than
// an eighth of the free space for all that is left of it.
class RepairPace {
 public:
  struct Facts {
    Instant now;
    std::uint64_t snapshot_left = 0;  // The follower lacks these bytes of the snapshot,
    std::uint64_t lag = 0;            // and these of the entries after it.
    std::uint64_t written = 0;        // The log has got this much since the repair began.
    std::uint64_t free = 0;           // On the leader's disk, beside its reserve.
    // With this lag, another snapshot would be sooner there than the entries.
    std::uint64_t lag_max = UINT64_MAX;
  };
  enum class Verdict : std::uint8_t {
    kKeep,
    kTooLong,  // The lag exceeds Facts::lag_max.
    kNoSpace,  // The disk is short, and the transfer does not gain.
  };

  // A transfer that has delivered nothing for this long holds no writer back.
  static constexpr Duration kStallsAfter = seconds(1);
  // A follower needs some time to make its snapshot durable.
  static constexpr Duration kStopsAfter = seconds(10);

  explicit RepairPace(const Facts& first) : last_(first), began_(first.now), moved_at_(first.now) {}

  Verdict observe(const Facts& facts);
  // Whether the leader may log a write of this size now. If so, it counts.
  bool admit(std::uint64_t bytes);
  bool slows_writers() const { return slows_; }
  bool is_moving() const { return has_moved_ && last_.now - moved_at_ < kStopsAfter; }

 private:
  Facts last_;
  Instant began_;
  Instant moved_at_;
  bool has_moved_ = false;
  std::uint64_t delivery_rate_ = 0;  // bytes in a second, lately
  // What was written in the time in which no write was held back.
  std::uint64_t free_written_ = 0;
  Duration free_time_;
  bool has_held_back_ = false;  // since the last facts
  bool slows_ = false;
  std::int64_t credit_ = 0;
};

}  // namespace plumbline::replica
