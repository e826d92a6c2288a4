#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "checker/check.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::programs {

// The notes of an operation without an answer.
inline constexpr std::string_view kTimeout = "timeout";
inline constexpr std::string_view kTimeoutInFault = "timeout during a fault";

inline bool is_of_ending(const checker::Operation& op, const scenarios::Scenario& scenario) {
  return op.invoked_at >= milliseconds(scenario.duration_ms - scenario.quiet_ms).ns;
}

// Holds the history to what the scenario's workload and program promise.
checker::CheckResult check_workload(const scenarios::Scenario& scenario,
                                    const checker::History& history);

// For kafka: a sentence if a consumer that starts at `committed` would miss a message that no poll
// has got to.
std::optional<std::string> check_committed(const checker::History& history, const std::string& key,
                                           std::int64_t committed);

// The last offset that a poll of one key has returned. Otherwise -1.
std::int64_t last_polled(const checker::Operation& op);
// The highest offset of the key that any poll has returned, or -1.
std::int64_t highest_polled(const checker::History& history, const std::string& key);

}  // namespace plumbline::programs
