#pragma once

#include <algorithm>
#include <cstdint>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline {

// No store gets this far, so a backup with a higher revision is damaged.
inline constexpr Revision kSavedRevisionMax{std::uint64_t{1} << 62};

// The first revision of a store that is restored from a backup of revision `saved`. Clients may
// have seen later revisions than that, and none of those may appear again.
//
// No store makes a million revisions in a second, so the microseconds since 1970 are above all of
// them. That fails if this clock is behind, or if an earlier restore had a clock that was ahead.
// Then the store leaves out more revisions than the saved one is likely to have made since.
constexpr Revision restored_revision(Revision saved, WallTime now) {
  constexpr std::uint64_t kLeftOut = 10'000'000'000;
  const Revision by_clock(static_cast<std::uint64_t>(std::max<std::int64_t>(now.ns / 1000, 0)));
  return by_clock > saved ? by_clock : Revision(saved.value + kLeftOut);
}

}  // namespace plumbline
