#include "scenarios/swarm/service_faults.h"

#include <algorithm>
#include <cstddef>
#include <ranges>
#include <utility>

#include "scenarios/spec/fault_kinds.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kSeveralServicesPpm = 350'000;
constexpr std::uint64_t kAtMomentPpm = 850'000;
constexpr std::uint64_t kGoesBackPpm = 400'000;
// Clients, pools and leases mostly give up after 5 to 30 s.
constexpr Range kLongOutageMs = {5'000, 35'000};
constexpr Range kStepMs = {1, 1'000};  // from the stop signal of an upgrade to the earliest start

Duration draw_ms(const Key& key, Range ms, KeyedRandom& random) {
  const auto spread = static_cast<std::uint64_t>(ms.high - ms.low);
  return milliseconds(ms.low + static_cast<std::int64_t>(random.below(key, spread + 1)));
}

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

void postpone_from(Duration time, Duration by, Scenario& drawn) {
  for (Fault& later : drawn.faults) {
    if (later.at >= time) later.at = later.at + by;
  }
  drawn.duration_ms += by.ns / 1'000'000 + 1;
}

// The services take turns, and all others stay up to meet its absence.
void prolong_one_outage(Scenario& drawn, const std::vector<std::uint32_t>& exposed,
                        KeyedRandom& random) {
  std::vector<Fault*> outages;
  for (Fault& fault : drawn.faults) {
    if (shape_of(fault.kind).has(FaultShape::kDeposes)) outages.push_back(&fault);
  }
  if (outages.empty()) return;
  const Key key("swarm.long_outage");
  Fault& outage = *outages[random.below(key.of("swarm.which"), outages.size())];
  const Duration length = draw_ms(key.of("swarm.length"), kLongOutageMs, random);
  const Duration more = std::max(Duration(), length - outage.duration);
  postpone_from(outage.at + outage.duration, more, drawn);
  outage.duration = outage.duration + more;
  const std::uint64_t turn = random.seed() - random.seed() / 3;  // see exposed_nodes()
  outage.nodes = {exposed[turn % exposed.size()]};
}

// Each is a node, and Fault::amount.
std::vector<std::pair<std::uint32_t, int>> draw_steps(const ServerSpec& server,
                                                      KeyedRandom& random) {
  const Key key("swarm.deployment");
  std::vector<std::uint32_t> services = server.upgraded;
  const bool goes_back = !services.empty() && random.chance(key.of("swarm.back"), kGoesBackPpm);
  if (goes_back) services.resize(1 + random.below(key.of("swarm.reached"), services.size()));
  std::vector<std::pair<std::uint32_t, int>> steps;
  for (const std::uint32_t node : server.upgraded_jobs) steps.emplace_back(node, 0);
  for (const std::uint32_t node : services) steps.emplace_back(node, 0);
  for (; goes_back && !services.empty(); services.pop_back())
    steps.emplace_back(services.back(), 1);
  return steps;
}

}  // namespace

std::vector<std::uint32_t> exposed_nodes(const Scenario& scenario, std::uint64_t seed) {
  std::vector<std::uint32_t> nodes;
  for (std::uint32_t node = 1; node <= scenario.cluster.nodes.low; ++node) {
    if (std::ranges::count(scenario.program->server->spared, node) == 0) nodes.push_back(node);
  }
  const bool has_defaults = !scenario.on_hosts().occasional_faults.empty();
  if (seed % 3 != 2 || nodes.empty() || !has_defaults || !has_services(scenario)) return nodes;
  return {nodes[seed / 3 % nodes.size()]};
}

std::vector<std::uint32_t> exposed_disks(const Scenario& scenario, std::uint64_t seed) {
  std::vector<std::uint32_t> nodes = exposed_nodes(scenario, seed);
  std::erase_if(nodes, [&](std::uint32_t node) {
    return std::ranges::contains(scenario.on_hosts().without_files, node);
  });
  return nodes;
}

void aim_at_services(Scenario& drawn, KeyedRandom& random) {
  const std::vector<std::uint32_t> exposed = exposed_nodes(drawn, random.seed());
  // All nodes may have the same image, and so test commands. Their network can still fail.
  if (exposed.empty()) {
    std::erase_if(drawn.faults,
                  [](const Fault& one) { return family_of(one.kind) != FaultFamily::kNetwork; });
    return;
  }
  const std::vector<std::uint32_t> disks = exposed_disks(drawn, random.seed());
  for (Fault& fault : drawn.faults) {
    const bool needs_files = family_of(fault.kind) == FaultFamily::kDisk && !disks.empty();
    aim(fault, needs_files ? disks : exposed, static_cast<std::size_t>(drawn.cluster.nodes.low),
        random);
  }
  // A given length is what the user wants, and a fault that awaits a failover is long anyway.
  const Pacing& pacing = *drawn.program->server->pacing;
  if (pacing.length_ms.low == 0 && pacing.await_failover_ms == 0)
    prolong_one_outage(drawn, exposed, random);
}

// A step waits until all services are healthy, and so does the fault after it.
void add_deployment(Scenario& drawn, KeyedRandom& random) {
  const Pacing pacing = *drawn.program->server->pacing;
  const Duration pause = milliseconds(std::max<std::int64_t>(1, pacing.interval_ms.high));
  std::uint32_t id = 0;
  for (const Fault& fault : drawn.faults) id = std::max(id, fault.id);
  std::size_t place = random.below(Key("swarm.deployment"), drawn.faults.size() / 2 + 1);
  for (const auto& [node, amount] : draw_steps(*drawn.program->server, random)) {
    while (place < drawn.faults.size() && !drawn.faults[place].await_recovery_ms) ++place;
    Duration time = pause;
    for (const Fault& earlier : drawn.faults | std::views::take(place))
      time = std::max(time, earlier.at + earlier.duration + pause);
    if (place < drawn.faults.size()) time = drawn.faults[place].at;
    const Key key = Key("swarm.step").with(++id);
    const Duration length = draw_ms(key, kStepMs, random);
    postpone_from(time, length + pause * 2, drawn);
    drawn.faults.insert(drawn.faults.begin() + static_cast<std::ptrdiff_t>(place++),
                        {.id = id,
                         .kind = FaultKind::kUpgrade,
                         .at = time,
                         .duration = length,
                         .nodes = {node},
                         .amount = amount,
                         .await_recovery_ms = std::max<std::int64_t>(1, pacing.await_recovery_ms)});
    // Both versions then meet another fault side by side.
    if (place < drawn.faults.size() && random.chance(key.of("swarm.meets"), 500'000)) ++place;
  }
}

// The work on a request takes from microseconds to a good part of a second.
std::optional<Trigger> draw_own_moment(const Fault& fault, KeyedRandom& random) {
  const Key key = Key("swarm.own_moment").with(fault.id);
  if (!random.chance(key, kAtMomentPpm)) return std::nullopt;
  const bool is_at_once = random.chance(key.of("swarm.at_once"), 500'000);
  const Duration delay = microseconds(std::int64_t{100} << random.below(key.of("swarm.delay"), 11));
  return Trigger{.delay = is_at_once ? Duration() : delay, .at_own_node = true};
}

}  // namespace plumbline::scenarios
