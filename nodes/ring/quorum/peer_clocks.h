#pragma once

#include <cstdint>
#include <map>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::quorum {

// The time of day on other nodes. Versions only grow, so one clock that is far ahead would give its
// date to all later writes. A time that is too early does no such harm.
class PeerClocks {
 public:
  // Far more than a message is delayed.
  static constexpr Duration kTolerance = seconds(600);

  // Returns by how many seconds `theirs` is ahead of `own`; 0 within the tolerance.
  static std::int64_t seconds_ahead(WallTime theirs, WallTime own);

  void receive(NodeId from, WallTime theirs, Instant now) { readings_[from] = {theirs, now}; }
  // The time for a new version: `own`, or the median of all clocks if `own` is far ahead of that.
  // Of two middle clocks, the earlier one counts.
  WallTime correct(WallTime own, Instant now) const;

 private:
  struct Reading {
    WallTime time;
    Instant at;
  };
  std::map<NodeId, Reading> readings_;
};

}  // namespace plumbline::quorum
