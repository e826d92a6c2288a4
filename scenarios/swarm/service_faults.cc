#include "scenarios/swarm/service_faults.h"

#include <algorithm>
#include <utility>

#include "scenarios/spec/fault_kinds.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kSeveralServicesPpm = 350'000;
constexpr std::uint64_t kLongOutagePpm = 500'000;
// Clients, pools and leases mostly give up after 5 to 30 s.
constexpr Duration kLongOutageMin = seconds(5);
constexpr Duration kLongOutageMax = seconds(35);

// The first target moves on with each fault and each seed, so a few seeds reach all services.
std::vector<std::uint32_t> draw_services(const Fault& fault, std::vector<std::uint32_t> exposed,
                                         std::size_t most, KeyedRandom& random) {
  const Key key = Key("swarm.services").with(fault.id);
  const auto turn = static_cast<std::ptrdiff_t>((random.seed() + fault.id) % exposed.size());
  std::rotate(exposed.begin(), exposed.begin() + turn, exposed.end());
  const bool takes_several = random.chance(key, kSeveralServicesPpm);
  std::vector<std::uint32_t> nodes;
  for (const std::uint32_t node : exposed) {
    if (nodes.empty() ||
        (takes_several && nodes.size() < most && random.chance(key.with(node), 500'000)))
      nodes.push_back(node);
  }
  return nodes;
}

void aim(Fault& fault, const std::vector<std::uint32_t>& exposed, std::size_t services,
         KeyedRandom& random) {
  using enum FaultKind;
  const Targets targets = shape_of(fault.kind).targets;
  if (targets == Targets::kNodes || targets == Targets::kSide) {
    const std::size_t most = may_cost_the_node(fault.kind) ? 1
                             : targets == Targets::kSide   ? services - 1
                                                           : services;
    fault.nodes = draw_services(fault, exposed, most, random);
  } else if (exposed.size() < services && (fault.kind == kKillAll || fault.kind == kPowerLossAll)) {
    fault.kind = fault.kind == kKillAll ? kKill : kPowerLoss;
    fault.nodes = exposed;
    fault.amount = 0;
  }
}

void prolong_one_outage(Scenario& drawn, KeyedRandom& random) {
  std::vector<Fault*> outages;
  for (Fault& fault : drawn.faults) {
    if (shape_of(fault.kind).has(FaultShape::kDeposes)) outages.push_back(&fault);
  }
  const Key key("swarm.long_outage");
  if (outages.empty() || !random.chance(key, kLongOutagePpm)) return;
  Fault& outage = *outages[random.below(key.of("swarm.which"), outages.size())];
  const Duration end = outage.at + outage.duration;
  const Duration length = random.between(key.of("swarm.length"), kLongOutageMin, kLongOutageMax);
  const std::int64_t more_ms = std::max<std::int64_t>(0, (length - outage.duration).ns / 1'000'000);
  for (Fault& later : drawn.faults) {
    if (later.at >= end) later.at = later.at + milliseconds(more_ms);
  }
  outage.duration = outage.duration + milliseconds(more_ms);
  drawn.duration_ms += more_ms;
}

}  // namespace

std::vector<std::uint32_t> exposed_nodes(const Scenario& scenario) {
  std::vector<std::uint32_t> nodes;
  for (std::uint32_t node = 1; node <= scenario.cluster.nodes.low; ++node) {
    if (std::ranges::count(scenario.program->server->spared, node) == 0) nodes.push_back(node);
  }
  return nodes;
}

void aim_at_services(Scenario& drawn, KeyedRandom& random) {
  const std::vector<std::uint32_t> exposed = exposed_nodes(drawn);
  // All nodes may have the same image, and so test commands. Their network can still fail.
  if (exposed.empty()) {
    std::erase_if(drawn.faults,
                  [](const Fault& one) { return family_of(one.kind) != FaultFamily::kNetwork; });
    return;
  }
  for (Fault& fault : drawn.faults)
    aim(fault, exposed, static_cast<std::size_t>(drawn.cluster.nodes.low), random);
  // A given length is what the user wants, and a fault that awaits a failover is long anyway.
  const Pacing& pacing = *drawn.program->server->pacing;
  if (pacing.length_ms.low == 0 && pacing.await_failover_ms == 0) prolong_one_outage(drawn, random);
}

}  // namespace plumbline::scenarios
