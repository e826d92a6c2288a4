#pragma once

#include <algorithm>
#include <functional>

#include "nodes/world/clock.h"

namespace plumbline::replica {

// Whether a call may be sent again if its outcome is unknown.
enum class Repeat : bool { kUnsafe, kSafe };

// For a call to a leader: the function returns false when the caller should stop waiting, because
// `is_deposed` has become true. A call that cannot be repeated waits a moment longer: a leader that
// has handed over still reports what has become of it.
template <class IsDeposed>
std::function<bool()> until_deposed(const Clock& clock, Repeat repeat, IsDeposed is_deposed) {
  const Duration grace = repeat == Repeat::kSafe ? Duration() : milliseconds(300);
  return [&clock, grace, is_deposed, end = Instant::never()]() mutable {
    if (is_deposed()) end = std::min(end, clock.now() + grace);
    return clock.now() < end;
  };
}

}  // namespace plumbline::replica
