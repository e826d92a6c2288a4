#include "scenarios/stores/partition/duties.h"

#include <algorithm>
#include <optional>

#include "nodes/replica/hosted_groups.h"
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

Finding find_stale_tables(SimCluster& cluster, NodeId node) {
  const auto* const own = dynamic_cast<const partition::Node*>(cluster.simulation().node(node));
  const StoreMirror* const stored = mirror_on(cluster, node);
  if (own == nullptr || stored == nullptr || !own->is_full()) return {};
  // Even an empty engine reserves space for its flushes.
  std::uint64_t bytes = kSmallPartitionEngine.flush_bytes;
  for (const auto& [key, value] : stored->content) bytes += key.size() + value.size();
  return find_unfreed_space(cluster, node, bytes);
}

std::optional<std::ptrdiff_t> count_led_groups(SimCluster& cluster, NodeId node) {
  const auto* const own = dynamic_cast<const partition::Node*>(cluster.simulation().node(node));
  if (own == nullptr || own->registry().is_draining(own->options().self.value)) return {};
  return std::ranges::count_if(own->hosted()->running(), [own](GroupId group) {
    return own->group(group)->core()->leading() != nullptr;
  });
}

Finding find_uneven_leaders(SimCluster& cluster, NodeId node) {
  const auto* const own = dynamic_cast<const partition::Node*>(cluster.simulation().node(node));
  const auto led = count_led_groups(cluster, node);
  if (!led || own->registry().state().planner() != mkv::ON ||
      own->group(placement::kRegistryGroup)->protocol() == raft::kFirstProtocol ||
      !std::ranges::all_of(
          cluster.nodes(),
          [&](NodeId one) { return cluster.is_up(one) || !cluster.is_in_service(one); }) ||
      std::ranges::any_of(cluster.scenario().faults, &Fault::stays))
    return {};
  for (const auto& [start, one] : own->registry().placements()) {
    const replica::Group* const group = own->group(GroupId(one.shape().group()));
    if (group == nullptr || group->core() == nullptr || group->core()->leading() == nullptr ||
        one.shape().id() == 0 || one.shape().policy() != mkv::RAFT)
      continue;
    for (const mkv::Replica& other : one.replicas()) {
      if (count_led_groups(cluster, NodeId(other.node())).value_or(*led) + 2 < *led)
        return "leads many more partitions than " + name_of(NodeId(other.node()));
    }
  }
  return {};
}

}  // namespace

std::vector<Duty> partition_duties() {
  std::vector<Duty> all = {
      {"garbage is erased", find_garbage},
      {"a sweep erases expired rows", find_expired_rows},
      {"a full node frees the space of erased rows", find_stale_tables},
      {"the planner spreads the leaders", find_uneven_leaders},
  };
  for (Duty& duty : replica_duties()) all.push_back(std::move(duty));
  return all;
}

}  // namespace plumbline::scenarios
