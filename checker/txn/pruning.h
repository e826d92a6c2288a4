#pragma once

#include "checker/txn/event_graph.h"

namespace plumbline::checker::txn {

// Orders two versions if the opposite order would close a cycle, and adds the edges that follow.
// Repeats that until a round finds little or the effort is spent. Returns false if the graph has a
// cycle in the end.
bool prune(EventGraph& graph, Effort& effort);

}  // namespace plumbline::checker::txn
