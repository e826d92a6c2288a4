// A hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", OPODIS 2014). Node and
// incarnation are part of a version, so that two coordinators do not make the same one.

#include "nodes/ring/quorum/version.h"

#include <algorithm>

namespace plumbline::quorum {

Version HybridClock::next(WallTime now, const Version& after) {
  // The new version must exceed the newest one of the read quorum. By the time of day alone, the
  // write of a node with a slow clock would be acknowledged, and lose to an earlier write.
  if (after.time > last_.time || (after.time == last_.time && after.counter > last_.counter)) {
    last_.time = after.time;
    last_.counter = after.counter;
  }
  ++last_.counter;
  if (now.ns > last_.time) {
    last_.time = now.ns;
    last_.counter = 0;
  }
  return last_;
}

}  // namespace plumbline::quorum
