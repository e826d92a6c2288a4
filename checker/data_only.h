#pragma once

#include "checker/history/history.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker {

// Judges what the clients of an MVCC store have read and written, and trusts no revision: each key
// must be linearizable, and transactions must agree on their order. Valid means only that no
// contradiction was found, because deletes, comparisons and empty reads are left out. Written
// values must be unique. REQUIRES: fault_of(history) finds nothing.
Verdict judge_data_only(const History& history);

// The same, but valid only if an order explains every answer. That is decided for histories of
// plain puts and reads of single keys; others are invalid or unknown.
Verdict judge_without_revisions(const History& history);

}  // namespace plumbline::checker
