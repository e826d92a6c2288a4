#include "scenarios/cli/possible_faults.h"

#include <algorithm>
#include <string>
#include <vector>

#include "scenarios/campaign/seed_job.h"
#include "scenarios/processes/hosts/abilities.h"
#include "scenarios/processes/process_cluster.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/swarm/service_faults.h"
#include "scenarios/swarm/swarm.h"

namespace plumbline::cli {
namespace {

using scenarios::FaultKind;
using scenarios::Scenario;

Error refuse_faults(const Scenario& scenario, const std::string& who,
                    const std::set<FaultKind>& kinds, const std::string& advice) {
  return {Errc::kInvalid, "scenario " + scenario.name + " names faults that are not possible " +
                              who + ": " + scenarios::names_of({kinds.begin(), kinds.end()}) +
                              "; " + advice};
}

// A swarm never draws a kind for which the cluster is too small.
Status check_cluster_size(const Scenario& scenario) {
  if (!scenario.swarm) return {};
  std::set<FaultKind> kinds(scenario.swarm->kinds.begin(), scenario.swarm->kinds.end());
  for (const FaultKind kind : scenarios::allowed_kinds(scenario)) kinds.erase(kind);
  if (kinds.empty()) return {};
  return refuse_faults(scenario, "in so small a cluster", kinds,
                       "remove them, or raise /cluster/nodes or /cluster/spares");
}

Status check_aims(const Scenario& scenario, bool knows_leader) {
  std::set<FaultKind> aimed;
  for (const scenarios::Fault& fault : scenario.faults) {
    if (fault.at_leader) aimed.insert(fault.kind);
  }
  if (knows_leader || aimed.empty()) return {};
  return refuse_faults(scenario, "without a known leader", aimed, "remove their at_leader");
}

// What a cluster can do may depend on its options, so both ends of their ranges are tried.
std::vector<std::set<FaultKind>> kinds_of_extremes(const scenarios::Systems& systems,
                                                   const Scenario& scenario) {
  std::vector<std::set<FaultKind>> kinds;
  for (const auto end : {&scenarios::Range::low, &scenarios::Range::high}) {
    Scenario extreme = scenario;
    extreme.cluster.nodes = scenario.cluster.nodes.high;
    extreme.cluster.spares = scenario.cluster.spares.high;
    for (auto& [name, range] : extreme.options) range = range.*end;
    scenarios::RunRequest request = scenarios::draw_request(systems, extreme, 1);
    request.trace = {};
    kinds.push_back(scenarios::possible_kinds(request));
  }
  return kinds;
}

bool is_possible_with(const RealSetup& setup, const scenarios::System& system, FaultKind kind) {
  const auto by_script = setup.server_file ? setup.server_file->can_make(kind) : std::nullopt;
  if (by_script) return *by_script;
  return setup.on_hosts ? harness::may_make_on_hosts(system, kind)
                        : harness::may_make(system, kind);
}

// What another machine, user or script would change about the skipped kinds.
std::string lack_of_machine(const RealSetup& setup, const std::set<FaultKind>& skipped) {
  if (setup.on_hosts && std::ranges::any_of(skipped, harness::is_delay))
    return "delays between hosts need /dev/net/tun, which this machine lacks; ";
  for (const FaultKind kind : setup.server_file ? skipped : std::set<FaultKind>()) {
    if (kind == FaultKind::kOwn) return "the script has no function fault_NAME(); ";
    if (kind == FaultKind::kLeaderHunt) return "the script has no function leader(); ";
    if (family_of(kind) == scenarios::FaultFamily::kMembership)
      return "a script with add_member() and remove_member() can have remove-member; ";
  }
  const Status able =
      std::ranges::any_of(skipped, harness::needs_hosts) ? harness::check_hosts() : Status();
  return able ? "" : "each node would get a host, but " + able.error().detail + "; ";
}

}  // namespace

bool chooses_hosts(const Scenario& scenario) {
  return std::ranges::any_of(named_kinds(scenario), harness::needs_hosts) &&
         harness::check_hosts().ok();
}

std::set<FaultKind> named_kinds(const Scenario& scenario) {
  std::set<FaultKind> kinds;
  if (scenario.swarm) kinds.insert(scenario.swarm->kinds.begin(), scenario.swarm->kinds.end());
  for (const scenarios::Fault& fault : scenario.faults) kinds.insert(fault.kind);
  return kinds;
}

std::vector<reports::NamedFault> demanded_faults(const Scenario& scenario) {
  using enum FaultKind;
  std::set<FaultKind> kinds = named_kinds(scenario);
  if (!scenario.on_hosts().own_faults.empty()) kinds.insert(kOwn);
  const bool spares = !scenario.on_hosts().spared.empty() || scenarios::has_services(scenario);
  const bool alternates = scenario.program && scenario.program->fault_interval_ms;
  std::vector<reports::NamedFault> faults;
  for (const FaultKind kind : kinds) {
    reports::NamedFault& one = faults.emplace_back(1, name_of(kind));
    if (spares && kind == kKillAll) one.emplace_back(name_of(kKill));
    if (spares && kind == kPowerLossAll) one.emplace_back(name_of(kPowerLoss));
    if (alternates && kind == kPartition)
      one.insert(one.end(), {name_of(kBridgePartition), name_of(kPartialPartition)});
  }
  return faults;
}

std::set<FaultKind> simulated_kinds(const scenarios::Systems& systems, const Scenario& scenario) {
  std::set<FaultKind> kinds;
  for (std::set<FaultKind>& possible : kinds_of_extremes(systems, scenario)) kinds.merge(possible);
  return kinds;
}

Status check_simulated_faults(const scenarios::Systems& systems, const Scenario& scenario) {
  for (const std::set<FaultKind>& possible : kinds_of_extremes(systems, scenario)) {
    std::set<FaultKind> kinds = named_kinds(scenario);
    for (const FaultKind kind : possible) kinds.erase(kind);
    if (kinds.contains(FaultKind::kPreempt)) {
      return refuse_faults(scenario, "without a supervisor", {FaultKind::kPreempt},
                           "it needs sim --server, or sim --bin without --lockstep");
    }
    if (kinds.contains(FaultKind::kCrashAtCall)) {
      return refuse_faults(scenario, "without an unchanged server", {FaultKind::kCrashAtCall},
                           "it needs sim --server");
    }
    if (kinds.contains(FaultKind::kReplace) || kinds.contains(FaultKind::kUpgrade)) {
      return refuse_faults(scenario, "here", kinds,
                           "replace needs a Compose file, and upgrade also a service with the "
                           "label plumbline.upgrade");
    }
    if (scenario.subject().has_hosts && !kinds.empty())
      return refuse_faults(scenario, "with this server", kinds,
                           "remove them, or see in any-server.md which functions they need");
    if (!std::ranges::all_of(kinds, scenarios::is_simulated))
      return refuse_faults(scenario, "in the simulator", kinds, "test them with real");
    if (!kinds.empty()) {
      return refuse_faults(scenario, "with the system " + scenario.system, kinds,
                           "remove them, or give the system hooks for its leader and members");
    }
    const Status aimed = check_aims(scenario, possible.contains(FaultKind::kLeaderHunt));
    if (!aimed) return aimed;
  }
  return check_cluster_size(scenario);
}

Result<std::set<FaultKind>> fit_faults_to_processes(const scenarios::System& system,
                                                    Scenario& scenario, bool may_skip,
                                                    const RealSetup& setup) {
  const auto is_possible = [&](FaultKind kind) { return is_possible_with(setup, system, kind); };
  const std::string who = "with processes";
  std::set<FaultKind> skipped = named_kinds(scenario);
  std::erase_if(skipped, is_possible);
  std::set<FaultKind> triggered;
  for (const scenarios::Fault& fault : scenario.faults) {
    if (fault.trigger) triggered.insert(fault.kind);
  }
  if (!triggered.empty() && !may_skip) {
    return refuse_faults(scenario, who, triggered,
                         "remove their trigger, or pass --skip-impossible-faults");
  }
  skipped.merge(triggered);
  std::erase_if(scenario.faults,
                [&](const auto& fault) { return fault.trigger || !is_possible(fault.kind); });
  if (scenario.swarm) {
    scenario.swarm->moments = 0;
    scenario.swarm->extras_ppm.reset();
    scenario.swarm->variety_ppm.reset();
    std::vector<FaultKind>& kinds = scenario.swarm->kinds;
    if (kinds.empty()) kinds = scenarios::allowed_kinds(scenario);
    std::erase_if(kinds, [&](FaultKind kind) { return !is_possible(kind); });
    if (kinds.empty()) scenario.swarm.reset();
  }
  if (!skipped.empty() && named_kinds(scenario).empty()) {
    return refuse_faults(
        scenario, who, skipped,
        lack_of_machine(setup, skipped) +
            (setup.server_file || !setup.launch.empty() ? "choose others" : "test them with sim") +
            ", or pass --no-faults");
  }
  if (!skipped.empty() && !may_skip) {
    return refuse_faults(
        scenario, who, skipped,
        lack_of_machine(setup, skipped) + "remove them, or pass --skip-impossible-faults");
  }
  Status good = check_cluster_size(scenario);
  if (good) good = check_aims(scenario, is_possible(FaultKind::kLeaderHunt));
  if (!good) return good.error();
  return skipped;
}

}  // namespace plumbline::cli
