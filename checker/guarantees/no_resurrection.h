#pragma once

#include <vector>

#include "checker/guarantees/options.h"
#include "checker/history/history.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker {

// "no-resurrection": a deleted value does not return.
//
// A delete, or a write of nil, removes a key. Violation, "resurrected-value": a read returns a
// value, although an acknowledged removal returned before the read was called, and was called after
// each write of that value had taken effect. A write has taken effect when it returns; the only
// write of a value also when a read has returned the value. Values without a write are not judged.
//
// O(operations * log(operations)).
// REQUIRES: the history has no fault.
std::vector<Report> check_no_resurrection(const History& history, const GuaranteeOptions& options);

}  // namespace plumbline::checker
