#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "scenarios/run/sim_cluster.h"
#include "scenarios/run/violation.h"

namespace plumbline::scenarios {

// The invariant `damage-without-fault`: no node finds damage before a fault has caused any. A store
// that repairs damage also repairs what its own bugs destroy, and so hides them from its clients.
class DamageCheck {
 public:
  explicit DamageCheck(SimCluster& cluster);

  // The run goes on after a violation, because a later failure at a client is the better report.
  void after_event(NodeId node);
  const std::optional<Violation>& violation() const { return violation_; }

 private:
  bool was_harmed(NodeId node) const;

  SimCluster& cluster_;
  std::vector<std::size_t> probes_;    // indices of the kAfterDamage probes
  std::vector<std::uint64_t> judged_;  // for each of them, how often it was reached
  std::optional<Violation> violation_;
};

}  // namespace plumbline::scenarios
