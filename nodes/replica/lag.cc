#include "nodes/replica/lag.h"

#include <algorithm>

#include "nodes/base/assert.h"

namespace plumbline::replica {

void Lag::note_other(LogIndex theirs, LogIndex own, Instant now) {
  goal_ = std::max(goal_, theirs);
  note_applied(own, now);
}

void Lag::note_applied(LogIndex own, Instant now) {
  PLUMB_ASSERT(awaited_ <= goal_);
  if (own < awaited_) return;
  const bool is_current = own >= goal_ || (awaited_ && now - since_ < kCurrentWithin);
  was_behind_ = !is_current && is_behind(now);
  if (is_current) snapshots_ = 0;
  awaited_ = own < goal_ ? goal_ : LogIndex();
  since_ = now;
}

}  // namespace plumbline::replica
