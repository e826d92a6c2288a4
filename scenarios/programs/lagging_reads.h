#pragma once

#include "checker/maelstrom/lagging_reads.h"

// The names that release 0.5.0 had here.
namespace plumbline::programs {

using checker::check_early_sets;
using checker::check_early_sums;
using checker::check_final_sums;
using checker::check_seen_elements;

}  // namespace plumbline::programs
