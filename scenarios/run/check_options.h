#pragma once

#include <optional>

#include "checker/check.h"
#include "nodes/base/time.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// What the checkers must know of a run: how much its clocks differ, and from when on nothing
// disturbed the nodes (`healed`), if that ever was.
checker::CheckOptions check_options(const Scenario& drawn, std::optional<TrueTime> healed);
// Adds the same to what a system has set.
checker::CheckOptions check_options(const Scenario& drawn, std::optional<TrueTime> healed,
                                    checker::CheckOptions options);

}  // namespace plumbline::scenarios
