#pragma once

#include <functional>
#include <map>
#include <string>

#include "checker/check.h"
#include "tests/checker/support/random_history.h"

namespace plumbline::checker {

struct RandomCase {
  History history;
  CheckOptions options;
};
// With `lies`, the history may be invalid. Otherwise its level allows it.
using CaseMaker = std::function<RandomCase(Dice& dice, bool lies)>;

// Random histories of each model and level, by a name for failed tests.
std::map<std::string, CaseMaker> case_makers();

}  // namespace plumbline::checker
