#include "scenarios/subjects/script/script_fit.h"

#include "checker/check.h"
#include "checker/level_fit.h"
#include "scenarios/subjects/script/own_workload.h"
#include "scenarios/workload/generated_client.h"
#include "scenarios/workload/timetable.h"

namespace plumbline::harness {
namespace {

// Empty if the level can judge this workload.
std::string misfit_of(const scenarios::GeneratorInfo& workload, const std::string& level) {
  const checker::GuaranteeInfo* const guarantee = checker::guarantee_behind(level);
  if (guarantee == nullptr) return checker::misfit_of_level(workload.model, level);
  const scenarios::GeneratorInfo* const other = scenarios::generator_named(guarantee->name);
  if (other != nullptr && other->make != workload.make) return "it is the check of another one";
  checker::History calls;
  for (const checker::Function function : workload.functions)
    calls.operations.emplace_back().function = function;
  if (checker::applies(*guarantee, calls)) return {};
  return "it judges operations that this workload never sends; choose another level";
}

Status check_level(const scenarios::GeneratorInfo& workload, const std::string& level) {
  const std::string reason = misfit_of(workload, level);
  if (reason.empty()) return {};
  return Error{Errc::kInvalid,
               "--level " + level + " does not fit the workload " + workload.name + ": " + reason};
}

// Empty if the scenario can have test commands.
std::string misfit_of_commands(const scenarios::Scenario& scenario, const Declarations& declared,
                               const std::string& level) {
  if (!scenario.subject().has_hosts)
    return "which only sim --server runs; use that, or pass the --workload of a client()";
  if (scenario.has_crash_points()) return "but crash points need the answers of a client()";
  if (scenario.workloads.front().clients.low < 1) return "which needs at least one client";
  for (const auto& [node, folder] : declared.test_commands) {
    if (node && node->value > scenario.cluster.nodes.low)
      return "but no node for TEST_COMMANDS_n" + std::to_string(node->value) + "; raise --nodes";
  }
  return level.empty() ? "" : "which has no history that a level judges; leave out --level";
}

}  // namespace

const scenarios::GeneratorInfo* generator_for(const std::string& workload) {
  return workload == kOwnWorkload ? &own_generator() : scenarios::generator_named(workload);
}

Status fit_to_script(const scenarios::Scenario& scenario, const ServerFile& file,
                     std::string& level) {
  const auto refuse = [&](const std::string& reason) {
    return Error{Errc::kInvalid, scenario.name + reason};
  };
  if (scenario.workloads.size() > 1)
    return refuse(
        " has several workloads, but --server takes one; give each a scenario of its own");
  checker::CheckOptions check;
  check.level = level;
  if (const checker::Status known = checker::check_names(check); !known)
    return Error{Errc::kInvalid, "--level: " + known.problem().reason};
  for (const scenarios::Fault& fault : scenario.faults) {
    if (fault.where != scenarios::Structure::kAny)
      return refuse(" has a fault with \"where\"; set FILES_TO_DAMAGE in the script instead");
    if (fault.kind == scenarios::FaultKind::kOwn && !fault.only.empty() &&
        !file.defines("fault_" + fault.only))
      return refuse(" needs a function fault_" + fault.only + "() in " + file.path());
  }
  const scenarios::WorkloadSpec& spec = scenario.workloads.front();
  if (spec.kind == scenarios::kCommandsWorkload) {
    const std::string misfit = misfit_of_commands(scenario, file.declared(), level);
    return misfit.empty() ? Status() : refuse(" has the workload commands, " + misfit);
  }
  if (!file.defines("client"))
    return refuse(" has the workload " + spec.kind + ", so " + file.path() +
                  " must define client()");
  const scenarios::GeneratorInfo& workload = *generator_for(spec.kind);
  const Declarations& declared = file.declared();
  if (!declared.serving.empty() && declared.serving.begin()->value > scenario.cluster.nodes.low)
    return refuse(" has none of the SERVING_NODES; raise --nodes");
  const std::int64_t readers = scenario.options.at(scenarios::kReadersOption).high;
  if (readers > 0 && workload.reads != scenarios::GeneratorInfo::Reads::kAlways)
    return refuse(" has readers, but " + spec.kind + " does not read during faults; remove them");
  if (readers >= spec.clients.low) return refuse(" has only readers; give it more clients");
  if (spec.kind == kOwnWorkload) {
    if (!file.checks(spec.kind))
      return refuse(" has the workload own, so " + file.path() +
                    " must define generate() and check()");
    return level.empty()
               ? Status()
               : refuse(" has the workload own, which only check() judges; leave out --level");
  }
  // A script may serve several workloads, so its promise applies to those that it fits.
  if (level.empty() && check_level(workload, declared.level)) level = declared.level;
  if (level.empty() && spec.kind == "set-full") level = "linearizable";
  return check_level(workload, level);
}

}  // namespace plumbline::harness
