#pragma once

#include <vector>

#include "checker/txn/event_graph.h"

namespace plumbline::checker::txn {

// A proof that no order of the versions keeps some rules.
struct Refutation {
  struct Case {
    std::vector<Versions::Order> assumed;  // Without paths.
    Cycle cycle;
  };

  std::vector<Versions::Order> orders;  // These hold in all cases.
  // Each order of the versions meets the assumptions of a case. A single case has none.
  std::vector<Case> cases;
  // Each order of the versions has this anomaly or a simpler one. named() sets it.
  Anomaly anomaly = Anomaly::kGSingle;
};

// A cycle with a short proof. REQUIRES: the graph has a cycle.
EventGraph::Path find_cycle(const EventGraph& graph);

// Makes a case of each cycle, and proves the orders that pruning added to them.
Refutation refute(const EventGraph& graph, const std::vector<EventGraph::Path>& cycles);

}  // namespace plumbline::checker::txn
