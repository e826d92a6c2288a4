#pragma once

#include <optional>

#include "checker/check.h"
#include "nodes/base/time.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// Whether the clients of a run can use up the budget of a node.
inline bool has_little_memory(const Scenario& drawn) {
  return drawn.cluster.memory_kib.low != 0 && drawn.cluster.memory_kib.low < 16'384;
}

// What the checkers must know of a run: how much its clocks differ, and from when on nothing
// disturbed the nodes (`healed`), if that ever was.
checker::CheckOptions check_options(const Scenario& drawn, std::optional<TrueTime> healed);
// Adds the same to what a system has set.
checker::CheckOptions check_options(const Scenario& drawn, std::optional<TrueTime> healed,
                                    checker::CheckOptions options);

}  // namespace plumbline::scenarios
