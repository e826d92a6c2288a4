#pragma once

#include <cstdint>
#include <vector>

#include "checker/txn/event_graph.h"

namespace plumbline::checker::txn {

// Guesses at when each transaction ran, for the search to begin with. No verdict relies on them.
using Times = std::vector<std::int64_t>;

// By the recorded times. Equal times leave the order of the file.
Times times_by_clock(const EventGraph& graph);
// By the written numbers, which many workloads take from one counter.
Times times_by_values(const EventGraph& graph);
// By the longest paths to and from each transaction. REQUIRES: the graph has no cycle.
Times times_by_depth(const EventGraph& graph);
// So that each reader is near its writers. This works even if the graph has no long paths.
Times times_by_nearness(const EventGraph& graph);

}  // namespace plumbline::checker::txn
