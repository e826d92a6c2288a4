#pragma once

#include <cstdint>
#include <string_view>

#include "checker/check.h"
#include "checker/history/notes.h"
#include "checker/maelstrom/offsets.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::programs {

// The notes of an operation without an answer.
inline constexpr std::string_view kTimeout = checker::kTimeoutNote;
inline constexpr std::string_view kTimeoutInFault = "timeout during a fault";

// When the faults and the calls of the clients are over, in nanoseconds.
inline std::int64_t ending_of(const scenarios::Scenario& scenario) {
  return milliseconds(scenario.duration_ms - scenario.quiet_ms).ns;
}

// Holds the history to what the scenario's workload and program promise, as `check --workload`
// does.
checker::CheckResult check_workload(const scenarios::Scenario& scenario,
                                    const checker::History& history);

}  // namespace plumbline::programs
