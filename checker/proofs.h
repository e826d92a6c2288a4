#pragma once

#include "checker/check.h"

namespace plumbline::checker {

// All of check_history() but the confirmation of witnesses. check.cc defines it.
CheckResult judge_without_proofs(const History& history, const CheckOptions& options);

// Judges the witness of each violation as a history of its own, with the same options, and sets
// Report::is_proof if that is refused.
//
// A read without its writers is refused in any case, which proves nothing. So the witness must be
// refused by the same check and not for the lack of a writer; or else it must still be refused
// beside the writes that it lacks, if each of those may or may not have happened.
//
// A witness that fails this test grows by the operations that it needs, up to 32 in all, except in
// an MVCC store. The leading finding comes first, because the work is bounded. The user's own
// checks are never called with a part of a history, so their witnesses are no proofs.
void confirm_proofs(CheckResult& result, const History& history, const CheckOptions& options);

}  // namespace plumbline::checker
