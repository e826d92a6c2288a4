#pragma once

#include <string>
#include <vector>

#include "scenarios/system/system.h"

// All failures that our five stores may answer without a fault.
namespace plumbline::scenarios {

// For System::allowances of the store with this name.
std::vector<Allowance> allowances_of(const std::string& store);

}  // namespace plumbline::scenarios
