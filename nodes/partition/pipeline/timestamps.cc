#include "nodes/partition/pipeline/timestamps.h"

#include <algorithm>

namespace plumbline::pipeline {
namespace {

// Two leaders that both agree with the median differ by at most this.
constexpr std::uint64_t kLeadersApart = 2 * kClockTolerance;
constexpr std::uint64_t kTimestampsOfSecond = 1'000'000;

}  // namespace

// Timestamps never fall, so one leader whose clock is far ahead would expire rows early and for
// good. The median outvotes it. Of two middle clocks, the earlier one counts.
std::uint64_t agreed_time(std::uint64_t own, std::vector<std::uint64_t> others) {
  others.push_back(own);
  std::sort(others.begin(), others.end());
  const std::uint64_t median = others[(others.size() - 1) / 2];
  return std::max(own, median) - std::min(own, median) > kClockTolerance ? median : own;
}

std::uint64_t time_after_refusal(const mkv::GroupState& state, std::uint64_t time,
                                 std::uint64_t refused) {
  return std::clamp(state.timestamp(), time - std::min(time, refused), time);
}

void add_to_ttls(mkv::Command& command, std::uint64_t lag) {
  const auto whole_seconds =
      static_cast<std::uint32_t>((lag + kTimestampsOfSecond - 1) / kTimestampsOfSecond);
  for (mkv::Operation& one : *command.mutable_operations()) {
    if (one.ttl_seconds() > 0) one.set_ttl_seconds(one.ttl_seconds() + whole_seconds);
  }
}

bool is_stalled(const mkv::GroupState& state, std::uint64_t time) {
  return time + state.ahead() + 2 * kLeadersApart < state.timestamp();
}

std::uint64_t time_in(const mkv::GroupState& state, std::uint64_t time) {
  // If the clocks were set back, time continues from the timestamp, because no row would otherwise
  // expire until the clocks had reached it again.
  if (is_stalled(state, time)) return state.timestamp();
  // The clocks have reached the timestamp again: it was the step back that was wrong.
  if (time + kLeadersApart >= state.timestamp()) return time;
  return time + state.ahead();
}

}  // namespace plumbline::pipeline
