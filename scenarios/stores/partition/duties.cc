#include "scenarios/stores/partition/duties.h"

#include "scenarios/stores/partition/partition_cluster.h"
#include "scenarios/stores/raft/duties.h"

namespace plumbline::scenarios {
namespace {

const StoreMirror* mirror_on(SimCluster& cluster, NodeId node) {
  return dynamic_cast<PartitionCluster&>(cluster).mirror_of(node);
}

Finding find_garbage(SimCluster& cluster, NodeId node) {
  const StoreMirror* const stored = mirror_on(cluster, node);
  return stored != nullptr && stored->has_garbage() ? "keeps the rows of a former replica"
                                                    : Finding();
}

// A node rests fifty times as long as its last sweep took, and a fault can make that long.
Finding find_expired_rows(SimCluster& cluster, NodeId node) {
  const StoreMirror* const stored = mirror_on(cluster, node);
  if (stored == nullptr || !cluster.fault_periods().empty()) return {};
  return stored->has_expired_rows() ? "keeps expired rows" : Finding();
}

}  // namespace

std::vector<Duty> partition_duties() {
  std::vector<Duty> all = {
      {"garbage is erased", find_garbage},
      {"a sweep erases expired rows", find_expired_rows},
  };
  for (Duty& duty : replica_duties()) all.push_back(std::move(duty));
  return all;
}

}  // namespace plumbline::scenarios
