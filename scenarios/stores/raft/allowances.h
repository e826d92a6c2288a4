#pragma once

#include <string>
#include <vector>

#include "scenarios/system/system.h"

// When our five stores may leave a request unserved without a fault. reasons.h judges refusals.
namespace plumbline::scenarios {

// For System::allowances of the store with this name.
std::vector<Allowance> allowances_of(const std::string& store);

}  // namespace plumbline::scenarios
