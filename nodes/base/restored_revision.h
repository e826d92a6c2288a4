#pragma once

#include <algorithm>
#include <cstdint>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline {

// No store gets this far, so a backup with a higher revision is damaged.
inline constexpr Revision kSavedRevisionMax{std::uint64_t{1} << 62};

// Turns the time into a number that no store reaches by counting its changes. The default gives the
// microseconds since 1970, which a double holds exactly until the year 2255.
struct RevisionClock {
  WallTime begins = {};
  Duration tick = microseconds(1);
};

// The first revision of any store that gets a new identity, by a restore, a recovery or a forced
// new cluster. Its data has the revision `saved`. Clients may hold later ones, of the former store
// or of another one that was made from its data, and none of those may appear again.
//
// Each of those stores has begun at an earlier time, and has counted more slowly than `clock`. So
// the present time is above all their revisions, whichever of them the data is from.
//
// If the time is not above `saved`, this clock is behind, or an earlier one was ahead. The clock is
// then put forward by whole steps, to more than one step above `saved`. So of two stores that begin
// by the same wrong clock, the later one is still ahead, unless the number of steps falls between.
constexpr Revision restored_revision(Revision saved, WallTime now, RevisionClock clock = {}) {
  constexpr std::int64_t kStep = 10'000'000'000;
  const std::int64_t by_clock = (now.ns - clock.begins.ns) / clock.tick.ns;
  // A clock that was never set is below one step.
  const std::int64_t last = std::max(static_cast<std::int64_t>(saved.value), kStep);
  const std::int64_t steps = by_clock > last ? 0 : (last - by_clock) / kStep + 2;
  return Revision(static_cast<std::uint64_t>(by_clock + steps * kStep));
}

}  // namespace plumbline
