#pragma once

#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// With the option `contract`, a scenario may draw from all settings and kinds of faults. This
// reduces one draw to what a ring promises to survive (System::keep_contract).
void keep_ring_contract(Scenario& drawn);

}  // namespace plumbline::scenarios
