#include "scenarios/run/damage_check.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "nodes/trace/trace.h"

namespace plumbline::scenarios {
namespace {

// Faults that Simulation::damages() does not list. Crashes, failed calls and full disks do not
// count: a node must keep its files consistent through them.
bool loses_synced_data(FaultKind kind) {
  using enum FaultKind;
  return family_of(kind) == FaultFamily::kOperator || kind == kWipe || kind == kWipeAndRejoin ||
         kind == kOtherDisk || kind == kDiskLies;
}

}  // namespace

DamageCheck::DamageCheck(SimCluster& cluster) : cluster_(cluster) {
  for (const trace::Probe* const probe : trace::Probe::all()) {
    if (probe->need() == trace::Probe::Need::kAfterDamage) probes_.push_back(probe->index());
  }
  judged_.resize(probes_.size());
}

bool DamageCheck::was_harmed(NodeId node) const {
  return cluster_.disk_was_damaged(node) ||
         std::ranges::any_of(cluster_.fault_periods(), [node](const FaultPeriod& period) {
           // The operator of a change of members chooses the node later.
           const Fault& fault = period.fault;
           return loses_synced_data(fault.kind) &&
                  (fault.nodes.empty() || family_of(fault.kind) == FaultFamily::kMembership ||
                   std::ranges::count(fault.nodes, node.value) != 0);
         });
}

void DamageCheck::after_event(NodeId node) {
  const sim::Simulation& simulation = cluster_.simulation();
  const std::vector<std::uint64_t>& counts = simulation.trace().probe_counts();
  for (std::size_t i = 0; i < probes_.size() && probes_[i] < counts.size() && !violation_; ++i) {
    if (std::exchange(judged_[i], counts[probes_[i]]) == counts[probes_[i]]) continue;
    const std::string probe = trace::Probe::all()[probes_[i]]->name();
    // Damage can travel in a snapshot.
    const bool may_be_of_other =
        !cluster_.scenario().strict || probe.find("snapshot") != std::string::npos;
    if (std::ranges::any_of(cluster_.nodes(), [&](NodeId one) {
          return (one == node || may_be_of_other) && was_harmed(one);
        })) {
      cluster_.excuses().count("a node finds the damage of a fault");
      continue;
    }
    violation_ = Violation{.property = "damage-without-fault",
                           .sentence = simulation.name(node) + " has found damage (probe " + probe +
                                       "), although no fault has harmed " +
                                       (may_be_of_other ? "a disk" : "its disk"),
                           .at = simulation.now(),
                           .event = simulation.events()};
  }
}

}  // namespace plumbline::scenarios
