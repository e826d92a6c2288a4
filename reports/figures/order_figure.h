#pragma once

#include <string>

#include "checker/history/history.h"
#include "checker/verdict/verdict.h"

namespace plumbline::reports {

// How far a valid order of the report's operations gets, as HTML with a heading: its last
// operations with the state after each, and those that cannot follow. Returns "" if the report has
// no such order. REQUIRES: the report is fitted to the history (proof.h).
std::string valid_order_figure(const checker::History& history, const checker::Report& report);

}  // namespace plumbline::reports
