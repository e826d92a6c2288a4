#pragma once

#include <optional>

#include "checker/history/history.h"
#include "checker/mvcc/options.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker::mvcc {

// The operations in the order of their revisions, up to the first answer that contradicts those
// that returned before it. States show the keys of that operation. Returns nothing if the order and
// the replay accept all answers up to the end of `finding`, or cannot decide.
// REQUIRES: the history has no fault.
std::optional<ValidOrder> order_by_revision(const History& history, const Report& finding,
                                            MvccOptions options);

}  // namespace plumbline::checker::mvcc
