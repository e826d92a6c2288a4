#pragma once

#include "checker/check.h"

namespace plumbline::checker {

// Judges a history together with the writes that it lacks (earlier_writes.h). Reports call those
// U1, U2 ..., and have only operations of the history in their witnesses.
// REQUIRES: the history has no fault, and a subject that allows_excerpts().
CheckResult check_excerpt(const History& history, CheckOptions options);

// Whether the result is about values without a writer, which Params::excerpt would allow.
bool may_be_excerpt(const History& history, const CheckOptions& options, const CheckResult& result);

}  // namespace plumbline::checker
