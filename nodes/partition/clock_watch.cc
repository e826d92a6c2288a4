#include "nodes/partition/clock_watch.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <string>
#include <utility>

#include "nodes/partition/pipeline/timestamps.h"
#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {
namespace {

const trace::Probe kOutvoted{"partition.clock_outvoted", trace::Probe::Need::kOptional};

constexpr Duration kJumpMin = microseconds(pipeline::kClockTolerance);
// Keys have absolute times of expiry, so a lag cannot last. Clients have this long to renew them.
constexpr Duration kRenewWithin = seconds(60);
constexpr Duration kCompareEvery = seconds(5);
constexpr Duration kAskClocksAgainAfter = milliseconds(10);
constexpr int kFirstPatience = 3;
// The sample of a silent node advances with this node's monotonic clock, which drifts.
constexpr Duration kSampleAgeMax = seconds(3600);
constexpr Duration kGapReportEvery = seconds(3600);
constexpr std::uint64_t kMicrosecondsOfSecond = 1'000'000;
constexpr std::uint64_t kReportedGap = kMicrosecondsOfSecond * 7 * 24 * 3600;

bool disagree(std::uint64_t one, std::uint64_t other) {
  return std::max(one, other) - std::min(one, other) > pipeline::kClockTolerance;
}

std::string seconds_between(std::uint64_t one, std::uint64_t other) {
  return std::to_string((std::max(one, other) - std::min(one, other)) / kMicrosecondsOfSecond) +
         " s";
}

}  // namespace

void ClockWatch::run(Yield& yield) {
  for (;; context_.pause(yield, context_.options.patience)) {
    follow_refusals();
    look_for_jump();
    if (open_ == 0 &&
        (answered_.size() + 1 < members_ || context_.world.clock.now() >= next_round_))
      begin_round();
  }
}

bool ClockWatch::prepare(Yield& yield, GroupId group, Instant deadline) {
  const std::shared_ptr<Part> part = context_.parts->find(group);
  if (part == nullptr || !context_.parts->leads(group)) return true;
  // After a start, the addresses of the other nodes may arrive later than the first request.
  if (!insist_until_) insist_until_ = context_.after(context_.options.patience * kFirstPatience);
  while (!knows_majority() && context_.world.clock.now() < *insist_until_) {
    if (open_ == 0) begin_round();
    if (!context_.pause(yield, kAskClocksAgainAfter, deadline)) return false;
  }
  follow_refusals();
  report_gap(part->state());
  return true;
}

void ClockWatch::follow_refusals() {
  const Duration stopped = deadlines_.stopped();
  const Duration added = stopped - std::exchange(stopped_, stopped);
  if (added > Duration()) {
    context_.refused_for = context_.refused_for + added;
    lags_until_ = context_.after(kRenewWithin);
    for (const GroupId group : context_.node.hosted()->running()) {
      const std::shared_ptr<Part> part = context_.parts->find(group);
      if (part != nullptr && part->state().has_expiry()) context_.lagging.insert(group);
    }
  } else if (context_.world.clock.now() >= lags_until_) {
    context_.refused_for = {};
    context_.lagging.clear();
  }
}

void ClockWatch::look_for_jump() {
  const Duration now{context_.world.clock.wall().ns - context_.world.clock.now().ns};
  const Duration jump = now - std::exchange(wall_minus_monotonic_, now).value_or(now);
  if (std::abs(jump.ns) <= kJumpMin.ns) return;
  context_.warn("has a clock that has jumped " + std::to_string(std::abs(jump.ns) / seconds(1).ns) +
                (jump.ns > 0 ? " s ahead" : " s back") + "; times to live ignore that");
}

void ClockWatch::begin_round() {
  const auto members = context_.members();
  std::erase_if(context_.other_clocks, [&](const auto& one) {
    return !members.contains(one.first) ||
           context_.world.clock.now() > one.second.taken + kSampleAgeMax;
  });
  ++round_;
  open_ = 0;
  members_ = members.size();
  next_round_ = context_.after(kCompareEvery);
  for (const auto& one : members) {
    if (one.first == context_.world.self) continue;
    ++open_;
    context_.world.tasks.spawn("clock", [this, member = one.second, round = round_](Yield& yield) {
      take_sample(yield, member, round);
    });
  }
}

void ClockWatch::take_sample(Yield& yield, const mkv::Replica& member, std::uint64_t round) {
  const Instant deadline = context_.after(context_.options.patience);
  const mkv::Reply reply = router_.send(yield, ping_of(member), deadline);
  if (round != round_) return;
  if (reply.time() != 0) context_.other_zones[member.node()] = reply.zone();
  if (reply.fate() == mkv::Reply::DONE || reply.fate() == mkv::Reply::EXHAUSTED)
    answered_.emplace(member.node());
  // If this process was paused, the answer may be of any age.
  if (const Instant now = context_.world.clock.now(); reply.time() != 0 && now <= deadline)
    context_.other_clocks[NodeId(member.node())] = {reply.time(), now};
  if (--open_ > 0) return;
  report_disagreement();
  adopt_agreed_time();
}

// Otherwise a wrong time would reach a majority when the nodes restart one after the other.
void ClockWatch::adopt_agreed_time() {
  const Instant now = context_.world.clock.now();
  const std::uint64_t agreed = context_.time_of_day();
  const auto agrees = [&](const auto& one) {
    const std::uint64_t time = one.second.time + (now - one.second.taken).ns / microseconds(1).ns;
    return !disagree(time, agreed);
  };
  const auto count = static_cast<std::size_t>(std::ranges::count_if(context_.other_clocks, agrees));
  if (2 * count > members_ && disagree(context_.own_time(), agreed))
    context_.time_at_zero = microseconds(static_cast<std::int64_t>(agreed)) - (now - Instant());
}

bool ClockWatch::knows_majority() const {
  return members_ > 0 && 2 * (answered_.size() + 1) > members_;
}

void ClockWatch::report_disagreement() {
  const std::uint64_t own =
      std::max<std::int64_t>(0, context_.world.clock.wall().ns / microseconds(1).ns);
  const std::uint64_t agreed = context_.time_of_day();
  const bool disagrees = disagree(own, agreed);
  if (std::exchange(disagrees_, disagrees) == disagrees) return;
  if (!disagrees) return context_.inform("has a clock that agrees with the other nodes again");
  context_.world.trace.reached(kOutvoted);
  context_.warn("has a clock that is " + seconds_between(own, agreed) +
                (own > agreed ? " ahead of" : " behind") +
                " the other nodes, and uses their time instead; correct the clock");
}

// No other node can outvote the clock of a sole member, or a mistake that all nodes share.
void ClockWatch::report_gap(const mkv::GroupState& state) {
  if (state.timestamp() == 0 || context_.world.clock.now() < next_gap_report_) return;
  const std::uint64_t time = context_.time_of_day();
  const bool is_back = pipeline::is_stalled(state, time);
  const bool is_far_ahead = state.has_expiry() && time > state.timestamp() + kReportedGap;
  if (!is_back && !is_far_ahead) return;
  next_gap_report_ = context_.after(kGapReportEvery);
  context_.warn(
      "has a clock that is " + seconds_between(time, state.timestamp()) +
      (is_back ? " behind" : " ahead of") + " the last write of " +
      placement::name_of(state.shape()) +
      (is_back ? "; a clock is or was wrong" : "; if the clock is wrong, keys expire early"));
}

}  // namespace plumbline::partition
