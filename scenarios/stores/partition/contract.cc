#include "scenarios/stores/partition/contract.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/partition/placement/policy.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/stores/raft/replica_system.h"

namespace plumbline::scenarios {
namespace {

bool costs_a_node(const Fault& fault) { return fault.stays || may_cost_the_node(fault.kind); }

bool changes_a_member(const Fault& fault) {
  return family_of(fault.kind) == FaultFamily::kOperator ||
         (family_of(fault.kind) == FaultFamily::kMembership &&
          fault.kind != FaultKind::kTransferLeadership);
}

// PartitionCluster keeps three voters, and takes a disk only when all replicas are rebuilt.
bool is_in_vain(const Scenario& scenario, const Fault& fault) {
  if (fault.kind == FaultKind::kRemoveMember || fault.kind == FaultKind::kReplaceMember)
    return scenario.cluster.nodes.low <= 3;
  return (fault.kind == FaultKind::kWipeAndRejoin || fault.kind == FaultKind::kEmptied) &&
         fault.at * 2 > milliseconds(scenario.duration_ms - scenario.quiet_ms);
}

}  // namespace

bool has_logs(const Scenario& scenario) {
  return placement::guarantee_of(policy_of(scenario)).replicated;
}

bool may_lose_a_node(const Scenario& scenario) {
  return std::any_of(scenario.faults.begin(), scenario.faults.end(), costs_a_node);
}

bool changes_members(const Scenario& scenario) {
  return std::any_of(scenario.faults.begin(), scenario.faults.end(), changes_a_member);
}

Range allowed_replicas(const Scenario& scenario) {
  if (!has_logs(scenario)) return 1;
  // Each of two replicas has all committed entries, so a promotion loses nothing.
  if (scenario.option("promotions") != 0) return 2;
  return {may_lose_a_node(scenario) ? 3 : changes_members(scenario) ? 2 : 1, 4};
}

// A seed loses one node, or changes members, or has mistakes. The first such fault decides.
void keep_partition_contract(Scenario& scenario) {
  const auto moves_to_two = [](const WorkloadSpec& one) {
    return one.kind == "partition-operator";
  };
  const bool can_spare_one =
      has_logs(scenario) && scenario.option("promotions") == 0 &&
      std::none_of(scenario.workloads.begin(), scenario.workloads.end(), moves_to_two);
  if (std::ranges::any_of(scenario.faults, &Fault::stays)) give_up_progress(scenario);
  std::optional<Fault> first;
  std::erase_if(scenario.faults, [&](const Fault& fault) {
    if (!costs_a_node(fault) && !changes_a_member(fault)) return false;
    if (!changes_a_member(fault) && !can_spare_one) return true;
    if (is_in_vain(scenario, fault)) return true;
    if (!first) first = fault;
    if (changes_a_member(*first)) return family_of(fault.kind) != family_of(first->kind);
    return changes_a_member(fault) || fault.nodes.front() != first->nodes.front();
  });
  // The client asks for forwarding only in place of an address that it has learned.
  for (WorkloadSpec& one : scenario.workloads) {
    if (one.servers_reached) one.servers_known = one.servers_reached;
  }
  // Only the registry has files of snapshots, and it seldom writes one.
  for (Fault& fault : scenario.faults) {
    if (fault.where == Structure::kSnapshot) fault.where = Structure::kAny;
  }
  // A full disk can come with a restart, after which such a policy may lack writes.
  if (!placement::guarantee_of(policy_of(scenario)).survives_restart) {
    for (Fault& fault : scenario.faults) {
      if (fault.kind == FaultKind::kDiskFull && fault.amount == 1) fault.amount = 0;
    }
  }
  const bool loses_a_node = first && !changes_a_member(*first);
  if (loses_a_node)
    scenario.options["replicas"] = std::max<std::int64_t>(3, scenario.option("replicas"));
  // A member that is lost before its upgrade keeps the store in the first protocol, in which the
  // planner does not run.
  if (loses_a_node ||
      std::ranges::count(scenario.faults, FaultKind::kWipeAndRejoin, &Fault::kind) != 0)
    scenario.options["upgrade"] = 0;
}

}  // namespace plumbline::scenarios
