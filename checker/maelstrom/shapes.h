#pragma once

#include <optional>
#include <string>

#include "checker/history/history.h"
#include "checker/history/workloads.h"

namespace plumbline::checker {

// A sentence about the first operation that the workload does not have, or whose values have
// another form than its rules need; otherwise nothing. REQUIRES: the history has no fault.
std::optional<std::string> misfit_of_workload(const History& history,
                                              const MaelstromWorkload& workload);

}  // namespace plumbline::checker
