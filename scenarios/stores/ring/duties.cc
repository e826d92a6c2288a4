#include "scenarios/stores/ring/duties.h"

#include "nodes/ring/node.h"
#include "nodes/ring/repair.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/stores/raft/duties.h"

namespace plumbline::scenarios {
namespace {

// Most of a ring's work waits for all of its nodes.
Duty::Find in_whole_ring(Finding (*find)(const ring::Node&)) {
  return [find](SimCluster& cluster, NodeId node) {
    const auto* const own = dynamic_cast<const ring::Node*>(cluster.simulation().node(node));
    const bool is_whole = nodes_with_staying_faults(cluster.scenario()).empty();
    return own != nullptr && is_whole && own->local().record().nodes().contains(node) ? find(*own)
                                                                                      : Finding();
  };
}

Finding find_hints(const ring::Node& node) {
  return node.metrics().hint_bytes != 0 ? "still has hints" : Finding();
}

// The testbed waits for these before a mistake. So a node must not withhold them.
Finding find_doubts(const ring::Node& node) {
  const ring::LocalKVRepo& local = node.local();
  if (!local.is_trusted() || !local.state().whole) return "does not trust its copies";
  if (node.repair().may_raise_protocol()) return "uses an earlier protocol";
  for (const NodeId other : local.record().nodes()) {
    const bool is_seen = other == node.options().self.node || local.state().seen.contains(other);
    if (!is_seen && local.record().protocol > 1) return "has no record of " + name_of(other);
  }
  return {};
}

Finding find_full_disk(const ring::Node& node) {
  return node.local().is_full() ? "takes its disk for full" : Finding();
}

}  // namespace

std::vector<Duty> ring_duties() {
  std::vector<Duty> all = {
      {"hints reach their owners", in_whole_ring(find_hints)},
      {"nodes refill and confirm each other", in_whole_ring(find_doubts)},
      {"writes pause while the disk is full", in_whole_ring(find_full_disk)},
  };
  for (Duty& duty : replica_duties()) all.push_back(std::move(duty));
  return all;
}

}  // namespace plumbline::scenarios
