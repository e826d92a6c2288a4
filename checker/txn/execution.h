#pragma once

#include <cstdint>
#include <span>

#include "checker/txn/event_graph.h"

namespace plumbline::checker::txn {

// Runs the events in this order. Returns whether each read returns what was recorded, and the
// rules hold. It uses none of the graph's edges, so a fault of the search cannot make it pass.
bool is_execution(const EventGraph& graph, std::span<const std::uint32_t> order);

}  // namespace plumbline::checker::txn
