#pragma once

#include <cstdint>
#include <vector>

#include "network/partition/command.pb.h"

namespace plumbline::pipeline {

// How the timestamps of a partition follow clocks that may be wrong. All times are microseconds.

// Two clocks that differ by more than this disagree.
inline constexpr std::uint64_t kClockTolerance = 5'000'000;

// The node's own time, unless that disagrees with the median of all clocks. Of two medians the
// earlier one counts, because a key may expire late, but not early.
std::uint64_t agreed_time(std::uint64_t own, std::vector<std::uint64_t> others);

// The time for a partition whose node has refused its clients for `refused` until a moment ago.
// It lags by that much, so that they can renew their keys. It stands at the partition's timestamp
// if that is later, as after the restore of a backup whose leader had a faster clock.
std::uint64_t time_after_refusal(const mkv::GroupState& state, std::uint64_t time,
                                 std::uint64_t refused);
// Adds the lag of its time to the command's TTLs. Otherwise they would end early when the lag ends.
void add_to_ttls(mkv::Command& command, std::uint64_t lag);

// The clocks have been set back by so much that no key would expire for long.
bool is_stalled(const mkv::GroupState& state, std::uint64_t time);
// The partition's time when the clocks show `time`. Timestamps never go back. So if the clocks
// are set back, the partition stays ahead of them, and advances at their pace.
std::uint64_t time_in(const mkv::GroupState& state, std::uint64_t time);

}  // namespace plumbline::pipeline
