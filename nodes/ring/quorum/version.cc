#include "nodes/ring/quorum/version.h"

#include <algorithm>

namespace plumbline::quorum {

Version HybridClock::next(WallTime now, const Version& after) {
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
