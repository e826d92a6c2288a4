#pragma once

#include "scenarios/stores/model/cores.h"

namespace plumbline::model {

// One key of a hash ring with three copies, while n4 replaces n3. docs/internals/model-checking.md
// has the events, and README.md the reductions.
Core ring_core();

}  // namespace plumbline::model
