#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// What the clients of a workload with `served_within_ms` may expect, also during faults:
//
// 1. Each operation, except a watch, ends within that time.
// 2. In a steady period, a client's operations do not fail for that long in a row. A period is
//    steady if no fault begins or ends, the healthy nodes are enough (SimCluster::must_serve), and
//    the other nodes are down, paused or cut off from them.
class ServiceCheck {
 public:
  explicit ServiceCheck(const SimCluster& cluster) : cluster_(cluster) {}

  static bool applies_to(const Scenario& scenario);

  // It only looks, and so changes no run.
  void after_event();
  std::optional<Violation> violation() const;

 private:
  struct Period {
    TrueTime from;
    TrueTime to;
    std::set<NodeId> healthy;
    std::uint64_t changes = 0;
  };

  std::set<NodeId> serving_nodes() const;
  std::uint64_t count_changes() const;
  std::optional<Violation> find_long_wait(const ClientSlot& client) const;
  std::optional<Violation> find_failures(const ClientSlot& client, const Period& period) const;

  const SimCluster& cluster_;
  TrueTime looked_at_;
  std::vector<Period> periods_;
};

}  // namespace plumbline::scenarios
