#pragma once

#include "checker/maelstrom/lagging_reads.h"

// The rules for sets and counters, which the ending of a run needs too.
namespace plumbline::programs {

using checker::check_early_sets;
using checker::check_early_sums;
using checker::check_final_sums;
using checker::check_seen_elements;

}  // namespace plumbline::programs
