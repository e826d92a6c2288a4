#include "scenarios/stores/controller/duties.h"

#include "nodes/controller/node.h"
#include "nodes/controller/store.h"
#include "scenarios/stores/controller/controller_system.h"
#include "scenarios/stores/raft/duties.h"

namespace plumbline::scenarios {
namespace {

const namespaces::Summary& summary_on(SimCluster& cluster, NodeId node) {
  return static_cast<const controller::Node*>(cluster.simulation().node(node))->summary();
}

Finding find_expired_key(SimCluster& cluster, NodeId node, replica::Group& /*group*/) {
  const namespaces::Summary& state = summary_on(cluster, node);
  return state.next_expiry && *state.next_expiry < state.clock ? "keeps an expired key" : Finding();
}

Finding find_long_history(SimCluster& cluster, NodeId node, replica::Group& group) {
  const controller::Options limits = simulated_controller_options(cluster.scenario());
  const auto bytes = static_cast<std::uint64_t>(controller::machine_of(group).history_bytes());
  if (bytes > limits.history_bytes + limits.history_bytes / 100)
    return "keeps " + std::to_string(bytes) + " bytes of history";
  const namespaces::Summary& state = summary_on(cluster, node);
  const Duration age = state.clock - state.oldest_change.value_or(state.clock);
  return age > limits.history_age + seconds(1) ? "keeps changes beyond their age" : Finding();
}

Finding find_unpublished_leader(SimCluster& cluster, NodeId node, replica::Group& group) {
  const bool is_known = summary_on(cluster, node).addresses->contains(group.options().self);
  return group.core()->leading() == nullptr || is_known ? Finding() : "leads without an address";
}

}  // namespace

std::vector<Duty> controller_duties() {
  std::vector<Duty> all = {
      {"a tick removes expired keys", in_each_group(find_expired_key)},
      {"the history keeps its limits", in_each_group(find_long_history)},
      {"a leader publishes its address", in_each_group(find_unpublished_leader)},
  };
  for (Duty& duty : replica_duties()) all.push_back(std::move(duty));
  return all;
}

}  // namespace plumbline::scenarios
