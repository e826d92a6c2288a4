#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>

#include "nodes/partition/router.h"
#include "nodes/service/raft_front/deadline_clock.h"

namespace plumbline::partition {

// Compares this node's clock with those of the other members, so that Context::time_of_day() can
// outvote one that was wrong at its start. Reports clocks that jump or disagree, and holds the time
// of keys back after the node has refused its clients.
class ClockWatch {
 public:
  ClockWatch(Context& context, Router& router) : context_(context), router_(router) {}

  void run(Yield& yield);
  // Before a request uses the time in a group. The first requests wait until the other nodes have
  // been asked. False if that takes until the deadline.
  bool prepare(Yield& yield, GroupId group, Instant deadline);

 private:
  void follow_refusals();
  void look_for_jump();
  void begin_round();
  void take_sample(Yield& yield, const mkv::Replica& member, std::uint64_t round);
  bool knows_majority() const;
  void adopt_agreed_time();
  void report_disagreement();
  void report_gap(const mkv::GroupState& state);

  Context& context_;
  Router& router_;
  std::optional<Duration> wall_minus_monotonic_;
  std::uint64_t round_ = 0;
  std::size_t open_ = 0;  // calls of this round
  std::size_t members_ = 0;
  Instant next_round_;
  Instant next_gap_report_;
  std::set<NodeId> answered_;            // also nodes of a release that sends no time
  std::optional<Instant> insist_until_;  // set by the first request
  bool disagrees_ = false;
  service::DeadlineClock deadlines_{context_.world.clock, *context_.node.group(kRegistryGroup),
                                    service::DeadlineClock::Needs::kAnswer};
  Duration stopped_ = {};  // as `deadlines_` has last reported it
  Instant lags_until_;
};

}  // namespace plumbline::partition
