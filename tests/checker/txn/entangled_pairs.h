#pragma once

#include "checker/history/history.h"
#include "tests/checker/support/random_history.h"

namespace plumbline::checker {

// Each of some keys has two writers, and each of them one reader. Readers also depend on random
// writers of other keys. No single order of a key closes a cycle, so pruning finds little.
History entangled_pairs(Dice& dice);

}  // namespace plumbline::checker
