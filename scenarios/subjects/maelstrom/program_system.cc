#include "scenarios/subjects/maelstrom/program_system.h"

#include <algorithm>
#include <cctype>
#include <functional>

#include "checker/history/names.h"
#include "checker/level_fit.h"
#include "scenarios/run/preflight.h"
#include "scenarios/spec/subject.h"
#include "scenarios/subjects/maelstrom/client.h"
#include "scenarios/subjects/maelstrom/disk_service.h"
#include "scenarios/subjects/maelstrom/program_cluster.h"
#include "scenarios/subjects/maelstrom/services.h"
#include "scenarios/subjects/maelstrom/setup.h"
#include "scenarios/subjects/maelstrom/trial_start.h"
#include "scenarios/subjects/maelstrom/workloads.h"

namespace plumbline::programs {
namespace {

using scenarios::Scenario;

// "/path: what", or empty.
std::string problem_of_program(const Scenario& scenario) {
  if (!scenario.program || scenario.program->command.empty())
    return "/program/command: is missing; `sim --bin` writes a scenario that has it";
  if (scenario.subject().has_hosts)
    return R"(/program/server: needs "system": "server", or a store)";
  for (const std::string& one : scenario.program->variables) {
    if (one.find('=') == std::string::npos) return "/program/variables: write NAME=VALUE";
  }
  if (scenario.workloads.size() != 1) return "/workloads: a program takes only one";
  if (scenario.strict) return "/strict: is not possible with a program; remove it";
  if (scenario.cluster.spares.high > 0) return "/cluster/spares: a program has none; remove them";
  if (scenario.mode == scenarios::Mode::kSafety) return "/mode: a program needs liveness";
  const std::string& topology = scenario.program->topology;
  if (std::ranges::count(kTopologies, topology) == 0)
    return "/program/topology: " + checker::unknown_name("topology", topology, kTopologies);
  if (const std::string misfit = misfit_of_names(scenario); !misfit.empty())
    return "/program/node_names: " + misfit;
  if (scenario.swarm && scenario.program->fault_interval_ms &&
      (scenario.swarm->kinds.empty() ||
       !std::ranges::all_of(scenario.swarm->kinds, is_of_maelstrom)))
    return "/program/fault_interval_ms: needs /swarm/kinds with only partition, kill or pause";
  const std::string misfit = misfit_of_levels(scenario);
  return misfit.empty() ? "" : "/program/levels: " + misfit;
}

Status prepare_program(Scenario& scenario, std::string_view origin) {
  if (const std::string problem = problem_of_program(scenario); !problem.empty())
    return Error{Errc::kInvalid, std::string(origin) + ": " + problem};
  if (scenario.swarm && !scenario.program->lockstep)
    scenario.swarm->default_kinds.push_back(scenarios::FaultKind::kPreempt);
  bool has_run = false;
  const auto try_out = [&scenario, &has_run](scenarios::ProgramSpec& candidate) {
    Trial trial = try_node(scenario, candidate);
    has_run = trial.has_run;
    if (has_run && is_preflight(scenario)) trial.works = {};
    return trial;
  };
  if (Status works = settle_program(scenario, origin, try_out); !works) {
    if (has_run) scenario = as_preflight(scenario);
    return works;
  }
  scenario.program->machine_lacks = lacks_of_machine(*scenario.program);
  return {};
}

// A swarm adds these kinds by itself, but they need marks in C++.
void remove_idle_faults(Scenario& drawn) {
  std::erase_if(drawn.faults, [](const scenarios::Fault& fault) {
    return fault.kind == scenarios::FaultKind::kUnusualPath ||
           fault.kind == scenarios::FaultKind::kStall ||
           fault.kind == scenarios::FaultKind::kLostAnswer;
  });
}

}  // namespace

bool is_of_maelstrom(scenarios::FaultKind kind) {
  using enum scenarios::FaultKind;
  return kind == kPartition || kind == kKill || kind == kPause;
}

std::string misfit_of_names(const Scenario& scenario) {
  const std::vector<std::string>& names = scenario.program->node_names;
  if (!names.empty() && std::ssize(names) < scenario.cluster.nodes.high)
    return "there are more nodes than names; add some";
  for (const std::string& name : names) {
    const std::string quoted = "\"" + excerpt_of(name) + "\" ";
    if (name.empty() || label_of(name) != name || std::isalpha(name[0]) == 0)
      return quoted + "is neither a number nor a name such as n1";
    if (name[0] == 'c' || name == kDiskService || std::ranges::count(kServices, name) > 0)
      return quoted + "is the name of a client or a service; use one such as n1";
    if (std::ranges::count(names, name) > 1) return quoted + "appears twice; remove one";
  }
  return {};
}

std::string misfit_of_levels(const Scenario& scenario) {
  const WorkloadInfo& workload = workload_named(scenario.workloads.front().kind);
  for (const std::string& level : scenario.program->levels) {
    if (!workload.has_transactions())
      return std::string(workload.name) + " has no transactions; remove " + excerpt_of(level);
    std::string misfit = checker::misfit_of_level(std::string(workload.model), level);
    if (!misfit.empty()) return misfit;
  }
  return {};
}

scenarios::System program_system() {
  scenarios::System system{.name = scenarios::kMaelstromSubject.system, .make_node = {}};
  system.description = "a program in any language that speaks Maelstrom's protocol: sim --bin";
  for (const WorkloadInfo& one : kWorkloads)
    system.workloads.push_back({std::string(one.name), one.description, make_program_client});
  system.make_cluster = [](const auto& self, const Scenario& scenario, sim::Options options) {
    return std::make_unique<ProgramCluster>(self, scenario, std::move(options));
  };
  system.prepare_program = prepare_program;
  system.keep_contract = remove_idle_faults;
  system.stack_kib = 1'024;
  system.event_time_max = seconds(60);  // Child finds hangs sooner
  return system;
}

}  // namespace plumbline::programs
