#pragma once

#include <string>
#include <vector>

#include "checker/history/history.h"
#include "reports/run/run_files.h"

namespace plumbline::reports {

// The section with latency and throughput over time, under the bands of `faults` and of those that
// the history records. Watches are left out, because they last as long as their client wants.
// Returns "" for a history without times. The size is bounded by the pixels of the figure.
// Each node that has `roles` gets a lane.
std::string performance_section(const checker::History& history,
                                std::vector<FaultPeriod> faults = {},
                                const std::vector<LogLine>& roles = {});

}  // namespace plumbline::reports
