#pragma once

#include <string>

#include "checker/history/history.h"
#include "checker/verdict/verdict.h"

namespace plumbline::reports {

// The proof of a finding about transactions with its legend, as HTML: the cycle or the cited steps,
// and below them each lemma. Returns "" if the report has none of these.
// REQUIRES: the report is fitted to the history (proof.h).
std::string cycle_figure(const checker::History& history, const checker::Report& report);

}  // namespace plumbline::reports
