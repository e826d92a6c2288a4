#include "scenarios/run/sim_details.h"

#include <algorithm>

#include "sim/trace/trace_details.h"

namespace plumbline::scenarios {
namespace {

using HarmingFault = sim::Mishaps::FaultId;

std::uint64_t strength_of(const LinkFault& effect, sim::Harm harm) {
  switch (harm) {
    case sim::Harm::kBlock: return effect.blocked ? 1 : 0;
    case sim::Harm::kClog: return effect.clogged ? 1 : 0;
    case sim::Harm::kLoss: return effect.loss_ppm;
    case sim::Harm::kDuplicate: return effect.duplicate_ppm;
    case sim::Harm::kDelay: return static_cast<std::uint64_t>(effect.delay_extra_max.ns);
    default: return 0;
  }
}

HarmingFault find_strongest(const std::map<std::uint32_t, LinkFault>& effects, sim::Harm harm) {
  HarmingFault strongest;
  std::uint64_t most = 0;
  for (const auto& [fault, effect] : effects) {
    if (strength_of(effect, harm) <= most) continue;
    most = strength_of(effect, harm);
    strongest = fault;
  }
  return strongest;
}

// A reset leaves nothing in force, but messages are lost until the sender has connected again.
HarmingFault find_last_reset(const SimCluster& cluster, const Torment& torment, NodeId from,
                             NodeId to) {
  HarmingFault last;
  for (const FaultPeriod& period : cluster.fault_periods()) {
    if (period.fault.kind != FaultKind::kResetConnections) continue;
    for (const NodeId node : torment.targets(period.fault)) {
      if (node == from || node == to) last = period.fault.id;
    }
  }
  return last;
}

HarmingFault first_fault(const std::vector<std::uint32_t>& faults) {
  return faults.empty() ? HarmingFault() : faults.front();
}

}  // namespace

HarmingFault find_harming_fault(const SimCluster& cluster, const Torment& torment, sim::Harm harm,
                                NodeId from, NodeId to) {
  switch (harm) {
    case sim::Harm::kReset: return find_last_reset(cluster, torment, from, to);
    case sim::Harm::kDown: return first_fault(torment.faults_holding_down(to));
    case sim::Harm::kPause: return first_fault(torment.faults_pausing(to));
    case sim::Harm::kSlowProcessor: return first_fault(torment.faults_slowing(to));
    default: return find_strongest(torment.faults_on_link(from, to), harm);
  }
}

void record_node_state(SimCluster& cluster, NodeId node) {
  const std::vector<NodeId>& stores = cluster.nodes();
  if (std::find(stores.begin(), stores.end(), node) == stores.end()) return;
  sim::Simulation& simulation = cluster.simulation();
  sim::TraceTexts& texts = simulation.trace().details()->texts;
  const sim::TraceMoment now{simulation.trace().total(), simulation.now(), simulation.events()};
  const bool is_up = simulation.node(node) != nullptr;
  texts.add_if_changed(sim::TextType::kStatus, node, now, is_up ? cluster.status_of(node) : "down");
  texts.add_if_changed(sim::TextType::kState, node, now, is_up ? cluster.describe(node) : "down");
}

}  // namespace plumbline::scenarios
