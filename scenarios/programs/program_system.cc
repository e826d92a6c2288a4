#include "scenarios/programs/program_system.h"

#include "checker/history/names.h"
#include "checker/level_fit.h"
#include "scenarios/programs/client.h"
#include "scenarios/programs/command.h"
#include "scenarios/programs/program_cluster.h"
#include "scenarios/programs/setup.h"
#include "scenarios/programs/trial_start.h"
#include "scenarios/programs/workloads.h"

namespace plumbline::programs {
namespace {

using scenarios::Scenario;

// "/path: what", or empty.
std::string problem_of_program(const Scenario& scenario) {
  if (!scenario.program || scenario.program->command.empty())
    return "/program/command: is missing; `sim --bin` writes a scenario that has it";
  if (scenario.workloads.size() != 1) return "/workloads: a program takes only one";
  if (scenario.strict) return "/strict: is not possible with a program; remove it";
  if (scenario.cluster.spares.high > 0) return "/cluster/spares: a program has none; remove them";
  if (scenario.mode == scenarios::Mode::kSafety) return "/mode: a program needs liveness";
  const std::string& topology = scenario.program->topology;
  if (std::ranges::count(kTopologies, topology) == 0)
    return "/program/topology: " + checker::unknown_name("topology", topology, kTopologies);
  const std::string misfit = misfit_of_levels(scenario);
  return misfit.empty() ? "" : "/program/levels: " + misfit;
}

Status prepare_program(Scenario& scenario, std::string_view origin) {
  if (const std::string problem = problem_of_program(scenario); !problem.empty())
    return Error{Errc::kInvalid, std::string(origin) + ": " + problem};
  using enum scenarios::FaultKind;
  // A node that was written for Maelstrom expects no others.
  if (scenario.swarm) scenario.swarm->default_kinds = {kPartition, kBridgePartition, kDelay};
  scenario.program->folder = choose_folder(*scenario.program, origin);
  const Result<std::string> fingerprint = try_program(scenario);
  if (!fingerprint) return fingerprint.error();
  scenario.program->fingerprint = *fingerprint;
  scenario.program->machine_lacks = lacks_of_machine(*scenario.program);
  return {};
}

// A swarm adds these kinds by itself, but they need marks in C++.
void remove_idle_faults(Scenario& drawn) {
  std::erase_if(drawn.faults, [](const scenarios::Fault& fault) {
    return fault.kind == scenarios::FaultKind::kUnusualPath ||
           fault.kind == scenarios::FaultKind::kStall;
  });
}

}  // namespace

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
  scenarios::System system{.name = "program", .make_node = {}};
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
