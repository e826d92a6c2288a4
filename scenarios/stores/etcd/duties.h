#pragma once

#include <vector>

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// What a member of the MVCC store does by itself. The checkers judge the ends of leases, and
// Retention judges compactions.
std::vector<Duty> mvcc_duties();

}  // namespace plumbline::scenarios
