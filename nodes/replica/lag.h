#pragma once

#include <cstdint>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::replica {

// Decides whether a member follows the log of its group. It is a pure core.
//
// The measure is the time by which the member applies an entry later than another member has. So
// the cause does not matter: a full or slow disk, a narrow link, or a snapshot on its way. A
// command that takes long on all members is no lag.
//
// Invariant: awaited <= goal, and the member has not applied `awaited` unless that is zero.
class Lag {
 public:
  // A member is behind after this time, and until its lag is below the second.
  static constexpr Duration kBehindAfter = seconds(3);
  static constexpr Duration kCurrentWithin = seconds(1);

  // A message has arrived from a member that had applied `theirs`.
  void note_other(LogIndex theirs, LogIndex own, Instant now);
  void note_applied(LogIndex own, Instant now);

  bool is_behind(Instant now) const {
    return awaited_ && (was_behind_ || now - since_ >= kBehindAfter);
  }
  // The highest entry that another member is known to have applied.
  LogIndex goal() const { return goal_; }
  // The member has begun to receive a snapshot. Returns how many it has begun since it last was
  // current.
  std::uint32_t note_snapshot() { return ++snapshots_; }
  std::uint32_t snapshots() const { return snapshots_; }

 private:
  LogIndex goal_;
  LogIndex awaited_;
  Instant since_;  // Another member had applied `awaited_` by then.
  bool was_behind_ = false;
  std::uint32_t snapshots_ = 0;
};

}  // namespace plumbline::replica
