#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// Follows which nodes are healthy and reach each other. From that it knows which requests a system
// that promises service must serve during faults, and CauseCheck judges those.
//
// It also judges what the clients of a workload with `served_within_ms` may expect:
//
// 1. Each operation, except a watch, ends within that time.
// 2. In a steady period, a client's operations do not fail for that long in a row. A period is
//    steady if no fault begins or ends, the healthy nodes are enough (SimCluster::must_serve), and
//    the other nodes are down, paused or cut off from them.
class ServiceCheck {
 public:
  explicit ServiceCheck(const SimCluster& cluster) : cluster_(cluster) {}

  static bool applies_to(const SimCluster& cluster);

  // It only looks, and so changes no run.
  void after_event();
  std::optional<Violation> violation() const;
  // The nodes that had been a healthy quorum for long enough, during all of this request. Empty
  // unless its server is among them.
  std::set<NodeId> find_quorum_of(const sim::Request& request) const;

 private:
  struct Period {
    TrueTime from;
    TrueTime to;
    std::set<NodeId> healthy;
    std::uint64_t changes = 0;
  };

  std::set<NodeId> find_healthy() const;
  bool is_away(NodeId node, const std::set<NodeId>& healthy) const;
  void follow_quorum(const std::set<NodeId>& healthy, bool is_quorum);
  std::uint64_t count_changes() const;
  std::optional<Violation> find_long_wait(const ClientSlot& client) const;
  std::optional<Violation> find_failures(const ClientSlot& client, const Period& period) const;

  const SimCluster& cluster_;
  TrueTime looked_at_;
  std::vector<Period> periods_;
  std::map<NodeId, std::pair<Incarnation, TrueTime>> healthy_since_;
  std::set<NodeId> needed_;  // those that could hold up the others at the last look
  TrueTime quorum_since_;
  std::map<TrueTime, std::set<NodeId>> quorums_ = {{TrueTime(), {}}};  // from that time on
};

}  // namespace plumbline::scenarios
