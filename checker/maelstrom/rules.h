#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "checker/check.h"
#include "checker/history/workloads.h"

namespace plumbline::checker {

// The property of a report about the share of operations that succeeded. No few of them prove it.
inline constexpr std::string_view kAvailability = "availability";

// Holds a history to what the workload promises, for `sim --bin` and `check --workload` alike.
// REQUIRES: the history has no fault.
CheckResult judge_workload(const History& history, const MaelstromWorkload& workload,
                           const CheckOptions& options);

// The levels of CheckOptions::level, which commas separate for a workload. One is empty if it is.
std::vector<std::string> levels_in(std::string_view level);

}  // namespace plumbline::checker
