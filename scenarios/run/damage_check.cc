#include "scenarios/run/damage_check.h"

#include <algorithm>
#include <cstdint>
#include <string>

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
}

// Of any node, because damage can travel in a snapshot.
bool DamageCheck::any_disk_was_harmed() const {
  const auto was_damaged = [this](NodeId node) { return cluster_.disk_was_damaged(node); };
  return !cluster_.simulation().damages().empty() ||
         std::ranges::any_of(cluster_.nodes(), was_damaged) ||
         std::ranges::any_of(cluster_.fault_periods(), [](const FaultPeriod& period) {
           return loses_synced_data(period.fault.kind);
         });
}

void DamageCheck::after_event(NodeId node) {
  const sim::Simulation& simulation = cluster_.simulation();
  const std::vector<std::uint64_t>& counts = simulation.trace().probe_counts();
  const auto reached = std::ranges::find_if(
      probes_, [&](std::size_t index) { return index < counts.size() && counts[index] > 0; });
  if (reached == probes_.end()) return;
  const std::string probe = trace::Probe::all()[*reached]->name();
  probes_.clear();
  if (any_disk_was_harmed()) return;
  violation_ = Violation{.property = "damage-without-fault",
                         .sentence = simulation.name(node) + " has found damage (probe " + probe +
                                     "), although no fault has harmed a disk",
                         .at = simulation.now(),
                         .event = simulation.events()};
}

}  // namespace plumbline::scenarios
