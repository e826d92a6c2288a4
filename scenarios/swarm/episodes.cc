#include "scenarios/swarm/episodes.h"

#include <algorithm>
#include <array>
#include <string>

#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/subject.h"
#include "scenarios/swarm/occasional_faults.h"
#include "scenarios/swarm/service_faults.h"
#include "scenarios/swarm/swarm.h"
#include "scenarios/swarm/swarm_faults.h"

namespace plumbline::scenarios {
namespace {

Scenario draw_paced(Scenario scenario, KeyedRandom& random) {
  const ServerSpec server = *scenario.program->server;
  const std::vector<FaultKind> named = scenario.swarm->kinds;
  scenario.swarm.reset();
  scenario = draw(scenario, random);
  std::vector<Fault> kinds;
  for (const FaultKind kind : named) {
    if (kind == FaultKind::kPreempt) continue;  // it lasts while the others come and go
    if (kind == FaultKind::kUpgrade) continue;  // its steps have an order
    if (scenario.cluster.nodes.low >= shape_of(kind).nodes_min()) kinds.push_back({.kind = kind});
  }
  for (const std::string& name : server.own_faults)
    kinds.push_back({.kind = FaultKind::kOwn, .only = name});
  scenario = with_paced_faults(std::move(scenario), kinds, *server.pacing, server.knows_leader,
                               random.seed());
  if (has_services(scenario) || !server.spared.empty()) aim_at_services(scenario, random);
  if (std::ranges::contains(named, FaultKind::kUpgrade)) add_deployment(scenario, random);
  if (exposed_nodes(scenario, random.seed()).empty()) return scenario;
  add_occasional_faults(scenario, random);
  add_crashes_at_calls(scenario, random);
  return scenario;
}

}  // namespace

Pacing default_pacing(const Scenario& scenario, std::size_t kinds) {
  constexpr std::int64_t kTurnMsMax = 7'000;
  const std::int64_t turns = std::max<std::int64_t>(2, static_cast<std::int64_t>(kinds));
  const std::int64_t turn_ms = std::min(kTurnMsMax, faults_end(scenario).ns / 1'000'000 / turns);
  return {.length_ms = {0, turn_ms}, .interval_ms = {turn_ms / 5, turn_ms / 2}};
}

Scenario with_paced_faults(Scenario scenario, const std::vector<Fault>& kinds, const Pacing& pacing,
                           bool knows_leader, std::uint64_t seed) {
  std::vector<WeightedKind> equal;
  std::vector<std::string> own;
  for (const Fault& one : kinds) {
    equal.push_back({one.kind, 1});
    if (one.kind == FaultKind::kOwn) own.push_back(one.only);
  }
  KeyedRandom random(seed);
  scenario.faults.clear();
  scenario.swarm = Swarm{};
  scenario.faults = draw_faults(scenario, equal, pacing, random);
  scenario.swarm.reset();
  std::uint64_t turn = seed;
  for (Fault& fault : scenario.faults) {
    if (fault.kind == FaultKind::kOwn) fault.only = own[turn++ % own.size()];
    fault.at_leader = fault.at_leader && knows_leader;
    const Duration excess = fault.at + fault.duration - faults_end(scenario);
    scenario.duration_ms +=
        std::max<std::int64_t>(0, excess.ns / 1'000'000 + 1 + pacing.interval_ms.low);
  }
  return scenario;
}

Scenario draw_for_server(const Scenario& scenario, KeyedRandom& random) {
  // A trigger without a name favours rare moments, and would hardly ever pick the first ones here.
  constexpr std::array kMoments = {"unsynced-send", "unsynced-send", "unsynced-send",
                                   "before-sync",   "before-sync",   "after-sync",
                                   "before-rename", "after-rename"};
  const bool is_paced = scenario.swarm && scenario.program->server->pacing;
  Scenario drawn = is_paced ? draw_paced(scenario, random) : draw(scenario, random);
  for (Fault& fault : drawn.faults) {
    const Key key = Key("swarm.at_moment").with(fault.id);
    const FaultFamily family = family_of(fault.kind);
    const bool can_wait = fault.await_recovery_ms && !fault.await_failover_ms && !fault.at_leader &&
                          may_be_triggered(fault.kind) &&
                          (family == FaultFamily::kProcess ||
                           (family == FaultFamily::kNetwork && has_services(drawn)));
    const bool is_given = std::ranges::count(scenario.faults, fault.id, &Fault::id) > 0;
    if (is_given || !(can_wait || fault.trigger)) continue;
    if (has_services(drawn) && can_wait) {
      fault.trigger = draw_own_moment(fault, random);
    } else if (random.chance(key, 600'000)) {
      fault.trigger = {.probe = kMoments[random.below(key.of("swarm.probe"), kMoments.size())]};
    }
  }
  // All crash points belong to one run.
  drawn.program->server->shares_boot =
      !scenario.has_crash_points() && !boots_anew(random.seed()) && may_share_boot(drawn);
  return drawn;
}

}  // namespace plumbline::scenarios
