#pragma once

#include "scenarios/stores/procedures/plans.h"

namespace plumbline::procedures {

// If the plan makes a new store of a survivor, that machine is down first, while the others go on.
// So clients have seen writes of which it has no trace.
void let_survivor_lag(Plan& plan);

}  // namespace plumbline::procedures
