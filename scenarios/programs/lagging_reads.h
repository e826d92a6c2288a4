#pragma once

#include <optional>

#include "checker/history/history.h"
#include "checker/history/own_rules.h"

// What the reads of a set or a counter must fulfil, although they may lag until the final ones.
// Each check objects to the first wrong read. REQUIRES: read_answer() made the results.
namespace plumbline::programs {

// A read before the final ones has only elements whose adds have begun, and do not fail.
std::optional<checker::Objection> check_early_sets(const checker::History& history);
// The last final read has each element that any read has had, also without an acknowledged add.
std::optional<checker::Objection> check_seen_elements(const checker::History& history);

// A read before the final ones is within what some of the adds that have begun can give.
std::optional<checker::Objection> check_early_sums(const checker::History& history);
// A final read is the sum of the acknowledged adds and some of the unanswered ones.
std::optional<checker::Objection> check_final_sums(const checker::History& history);

}  // namespace plumbline::programs
