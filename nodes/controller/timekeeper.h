#pragma once

#include <cstdint>
#include <optional>

#include "nodes/controller/live_state.h"
#include "nodes/controller/options.h"
#include "nodes/service/forward/executor.h"
#include "nodes/service/lease/log_clock.h"
#include "nodes/service/raft_front/deadline_clock.h"

namespace plumbline::controller {

// The leader's part of expiry and retention: writes the time into each command, and proposes a
// namespaces::Tick when one has work.
class Timekeeper {
 public:
  // REQUIRES: all live as long as the node, as this does.
  Timekeeper(World& world, replica::Group& group, forward::Executor& executor,
             const LiveState& live, const Options& options);

  // See forward::Options.
  std::optional<Blob> prepare(BytesView command);
  // On any member: if the leader's clock has reached `deadline`, commits a tick. Otherwise the
  // reply has no index, and the log stays as it is.
  replica::Reply tick_if_due(Yield& yield, Duration deadline);

 private:
  void note_deletes();
  // REQUIRES for these: this member leads.
  Duration now();
  bool has_work();
  bool drops_history() const;
  Bytes tick() const;
  std::uint64_t history_bytes() const;

  World& world_;
  replica::Group& group_;
  forward::Executor& executor_;
  const LiveState& live_;
  const Options& options_;
  lease::LogClock clock_;
  service::DeadlineClock deadlines_{world_.clock, group_, service::DeadlineClock::Needs::kWrite};
  // Keys were deleted up to this revision while space was short. Their values are in the history.
  // Each member notes this, because a full leader hands over.
  Revision deleted_until_;
  Revision seen_delete_;
  bool was_short_ = false;
  // The last tick that has dropped history for that reason.
  LogIndex dropped_at_;
};

}  // namespace plumbline::controller
