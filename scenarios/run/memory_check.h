#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>

#include "nodes/world/world.h"
#include "scenarios/run/violation.h"
#include "sim/world.h"

namespace plumbline::scenarios {

// The invariant `memory-budget`: a node never holds more for its clients than its budget.
class MemoryCheck {
 public:
  // A limit of zero checks nothing.
  MemoryCheck(sim::Simulation& simulation, std::size_t limit)
      : simulation_(simulation), limit_(limit) {}

  bool has_limit() const { return limit_ > 0; }
  // At each start of a node, before it is made.
  void give_budget(World& world);
  // Aborts the run at the first violation.
  void after_event(NodeId node);
  const std::optional<Violation>& violation() const { return violation_; }

 private:
  sim::Simulation& simulation_;
  const std::size_t limit_;
  std::map<NodeId, std::shared_ptr<const MemoryBudget>> budgets_;
  std::optional<Violation> violation_;
};

}  // namespace plumbline::scenarios
