#pragma once

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::lease {

// A clock that runs only while a group has a leader. The leader writes its reading into each
// command that it proposes, and the time of the state is the highest reading that was applied.
//
// A new leader continues from the time of its state. So between two entries the clock never
// advances by more than the time that has passed: a deadline on it may come late, but never early.
class LogClock {
 public:
  // REQUIRES: this member leads in `term`, and uses the result only for an entry of that term.
  Duration read(Instant now, Term term, Duration applied) {
    if (term != term_ || now - zero_ < applied) zero_ = now - applied;
    term_ = term;
    return now - zero_;
  }

 private:
  Term term_;
  Instant zero_;
};

}  // namespace plumbline::lease
