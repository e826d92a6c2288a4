#pragma once

#include <string>
#include <vector>

#include "checker/history/history.h"
#include "checker/verdict/verdict.h"

namespace plumbline::reports {

// A dependency cycle with its legend, as HTML: a box for each transaction, and clockwise arrows
// with the kind and the reason of each dependency. Returns "" for fewer than two edges.
// REQUIRES: the operations are in the history.
std::string cycle_figure(const checker::History& history, std::vector<checker::CycleEdge> cycle);

}  // namespace plumbline::reports
