#pragma once

#include <vector>

#include "checker/txn/schedule.h"

namespace plumbline::checker::txn {

// Chooses an order for each two versions that overlap in the schedule, until none do or the effort
// is spent. If every choice fails, returns cycles of which each choice closes at least one.
//
// This is conflict-driven clause learning, with a variable only for the pairs that ever overlap.
// When a choice is taken back, the schedule stays, so unrelated choices need not be made again.
std::vector<EventGraph::Path> choose_orders(EventGraph& graph, Schedule& schedule, Effort& effort);

}  // namespace plumbline::checker::txn
