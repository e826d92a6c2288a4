#pragma once

#include <optional>

#include "checker/history/history.h"
#include "checker/history/own_rules.h"

// What the reads of a set or a counter must fulfil, although they may lag until the final ones.
// Each check objects to the first wrong read. REQUIRES: misfit_of_workload() finds nothing.
namespace plumbline::checker {

// A read before the final ones has only elements whose adds have begun, and do not fail.
std::optional<Objection> check_early_sets(const History& history);
// The last final read has each element that any read has had, also without an acknowledged add.
std::optional<Objection> check_seen_elements(const History& history);

// A read before the final ones is within what some of the adds that have begun can give.
std::optional<Objection> check_early_sums(const History& history);
// A final read is the sum of the acknowledged adds and some of the unanswered ones.
std::optional<Objection> check_final_sums(const History& history);

}  // namespace plumbline::checker
