#include "scenarios/stores/etcd/duties.h"

#include "nodes/etcd/state/machine.h"
#include "scenarios/stores/raft/duties.h"

namespace plumbline::scenarios {
namespace {

Finding find_compacted_changes(SimCluster& /*cluster*/, NodeId /*node*/, replica::Group& group) {
  const etcd::Machine& machine = etcd::machine_of(group);
  if (!machine.store().has_compacted_changes() || !machine.alarms().all().empty()) return {};
  return "keeps changes from before revision " + std::to_string(machine.compacted());
}

// With the pauses of `slices`, each command of a sweep takes seconds.
Finding find_slowed_sweep(SimCluster& cluster, NodeId node, replica::Group& group) {
  if (cluster.scenario().option("slices") == 0 || !find_compacted_changes(cluster, node, group))
    return {};
  const mvcc::Position next = etcd::machine_of(group).store().dropped();
  return "has swept to " + std::to_string(next.revision.value) + "." + std::to_string(next.sub);
}

Finding find_unpublished_member(SimCluster& /*cluster*/, NodeId /*node*/, replica::Group& group) {
  const auto* const own = etcd::machine_of(group).members().find(group.options().self);
  return own == nullptr || own->clienturls().empty() ? "has no URL for clients" : Finding();
}

// The workload `alarms` and ComparedCluster judge the alarms of the other runs. A full disk
// raises no alarm that outlasts it.
Finding find_false_alarm(SimCluster& cluster, NodeId /*node*/, replica::Group& group) {
  const Scenario& drawn = cluster.scenario();
  const auto& alarms = etcd::machine_of(group).alarms().all();
  if (alarms.empty() || drawn.option("quota_kib") != 0 || drawn.option("forgery") != 0 ||
      std::ranges::count(drawn.workloads, "alarms", &WorkloadSpec::kind) != 0)
    return {};
  return "has the alarm " + etcd::text_of(*alarms.begin());
}

}  // namespace

std::vector<Duty> mvcc_duties() {
  std::vector<Duty> all = {
      {"a sweep follows a compaction", in_each_group(find_compacted_changes),
       in_each_group(find_slowed_sweep)},
      {"a member publishes its URLs", in_each_group(find_unpublished_member)},
      {"an alarm needs a quota, or different states", in_each_group(find_false_alarm)},
  };
  for (Duty& duty : replica_duties()) all.push_back(std::move(duty));
  return all;
}

}  // namespace plumbline::scenarios
