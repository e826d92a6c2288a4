#include "nodes/service/raft_front/deadline_clock.h"

#include <utility>

namespace plumbline::service {
namespace {

// Followers whose disks hang still answer heartbeats, so their leader stays and commits nothing.
constexpr Duration kLogStalledAfter = seconds(1);

}  // namespace

Duration DeadlineClock::stopped() {
  const Instant now = clock_.now();
  const bool runs = (needs_ == Needs::kAnswer || takes_writes(now)) && admits_clients();
  if (!std::exchange(was_running_, runs) || !runs) stopped_ = stopped_ + (now - looked_at_);
  looked_at_ = now;
  return stopped_;
}

bool DeadlineClock::admits_clients() const {
  const replica::ReplicaOptions& options = group_.options();
  return !(options.hold && options.hold()) && !(options.refusal && options.refusal());
}

bool DeadlineClock::takes_writes(Instant now) {
  const LogIndex applied = group_.applied();
  const bool waits = group_.core() != nullptr && group_.core()->last_index() > applied;
  const bool is_stalled = now > advanced_at_ + kLogStalledAfter;
  if (std::exchange(applied_, applied) != applied || !waits) advanced_at_ = now;
  return !is_stalled && !group_.lacks_space() && !group_.slows_writers();
}

}  // namespace plumbline::service
