#pragma once

#include <string>

#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// Fault::amount with its unit, or the choice that it stands for. Empty if the kind has no amount.
std::string describe_amount(const Fault& fault);

// What follows the name of its kind: " on n1, n3 for 400 ms (up to 1500 ms)".
std::string describe_extent(const Fault& fault);

}  // namespace plumbline::scenarios
