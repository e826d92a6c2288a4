#pragma once

#include <vector>

#include "checker/subject.h"

namespace plumbline::checker {

// Whether the state before an excerpt can be inferred from its answers.
bool allows_excerpts(const Subject& subject);

// Operations at time 0 that stand for what happened before an excerpt. Each value without a writer
// gets a write of unknown outcome, which can take effect once, at any time. If the first value of
// a register may also be one that the excerpt writes, each candidate gets an answered write; these
// are concurrent, so any of them can be the last.
// REQUIRES: allows_excerpts(subject), and the history has no fault.
std::vector<Operation> assume_earlier_writes(const History& history, const Subject& subject,
                                             const Value& initial);

}  // namespace plumbline::checker
