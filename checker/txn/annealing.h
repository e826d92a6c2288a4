#pragma once

#include <cstdint>
#include <vector>

#include "checker/txn/event_graph.h"

namespace plumbline::checker::txn {

// Improves an order of the events by simulated annealing, so that fewer versions overlap
// (schedule.h). A sweep tries to move each transaction once. The order respects the edges, before
// and after. The same arguments give the same result.
std::vector<std::uint32_t> anneal(const EventGraph& graph, std::vector<std::uint32_t> order,
                                  std::uint64_t sweeps, Effort& effort);

}  // namespace plumbline::checker::txn
