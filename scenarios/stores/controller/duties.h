#pragma once

#include <vector>

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// What a member of the controller does by itself. The checkers judge the times of expiry.
std::vector<Duty> controller_duties();

}  // namespace plumbline::scenarios
