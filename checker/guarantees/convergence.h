#pragma once

#include <vector>

#include "checker/guarantees/options.h"
#include "checker/history/history.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker {

// Whether the operation is a `state` of one key with the answer
// ["copies", [owner*], [[server, content]*]].
bool lists_copies(const Operation& operation);

// "convergence": in the end, exactly the owners of each key have a copy, and all copies are equal.
//
// The last list of copies of each key is judged; the test takes it when the store has had time to
// repair. Violation, "divergence": an owner is named twice or has no copy while another server has
// one, a server that is no owner has one, or two contents differ. Unknown: there is no such list.
//
// O(n log n) in the operations and their lists.
// REQUIRES: the history has no fault.
std::vector<Report> check_copies(const History& history, const GuaranteeOptions& options);

}  // namespace plumbline::checker
