#include "scenarios/system/systems.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/nearest.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/system/own_system.h"
#include "scenarios/system/preflight_progress.h"

namespace plumbline::scenarios {
namespace {

// The first thing found wrong, as "/path: what"; empty when nothing is.
using Problem = std::string;

// `unknown option; did you mean "fast"?`, or which there are when none is near.
template <class Named>
std::string unknown(const char* what, const std::string& name, const std::vector<Named>& known) {
  const std::string text = std::string("unknown ") + what + " \"" + name + "\"";
  std::vector<std::string> names;
  for (const Named& one : known) names.push_back(one.name);
  const std::string nearest = nearest_name(name, names);
  if (!nearest.empty()) return text + "; did you mean \"" + nearest + "\"?";
  std::string all;
  for (const std::string& one : names) all += (all.empty() ? "" : ", ") + one;
  return text + "; there is " + (all.empty() ? "none" : all + "; the command list describes them");
}

Problem check_workloads(const System& system, const Scenario& scenario) {
  for (std::size_t i = 0; i < scenario.workloads.size(); ++i) {
    const std::string& kind = scenario.workloads[i].kind;
    if (system.find_workload(kind) != nullptr) continue;
    return "/workloads/" + std::to_string(i) +
           "/kind: " + unknown("workload", kind, system.workloads);
  }
  return {};
}

Problem check_options(const System& system, const Scenario& scenario) {
  for (const auto& [name, range] : scenario.options) {
    const auto option =
        std::find_if(system.options.begin(), system.options.end(),
                     [&name = name](const Option& one) { return one.name == name; });
    const std::string path = "/options/" + name + ": ";
    if (option == system.options.end()) return path + unknown("option", name, system.options);
    const auto [low, high] = option->allowed;
    if (range.low >= low && range.high <= high) continue;
    return path + std::to_string(range.low < low ? range.low : range.high) + " is out of range; " +
           std::to_string(low) + " to " + std::to_string(high) + " is allowed";
  }
  return {};
}

// What would be ignored is refused.
Problem check_raft_settings(const System& system, Scenario scenario) {
  if (system.has_raft_settings) return {};
  const std::string no_such = ": " + system.name + " has no such setting";
  if (scenario.recovery_timeouts != 0) return "/recovery_timeouts" + no_such;
  if (scenario.steady_timeouts != 0) return "/steady_timeouts" + no_such;
  std::map<std::string, Range> defaults;
  Scenario unchanged;
  for_each_range(unchanged, [&](const std::string& path, Range& range, Drawn) {
    const bool is_for_stores = path == "cluster/spares" || path == "cluster/memory_kib" ||
                               path == "cluster/clients_max" || path == "cluster/stacks_max";
    if (path != "cluster/nodes" && !(is_for_stores && system.make_cluster)) defaults[path] = range;
  });
  if (system.members.list) defaults.erase("cluster/spares");
  // A swarm derives the durations of its faults from this.
  if (scenario.subject().is_foreign) defaults.erase("cluster/election_timeout_ms");
  Problem problem;
  for_each_range(scenario, [&](const std::string& path, Range& range, Drawn) {
    const auto found = path.starts_with("cluster/") ? defaults.find(path) : defaults.end();
    const bool given = found != defaults.end() && found->second != range;
    if (given && problem.empty()) problem = "/" + path + no_such;
  });
  return problem;
}

}  // namespace

Systems::Systems(std::string program, std::vector<System> all)
    : program_(std::move(program)), all_(std::move(all)) {
  PLUMB_ASSERT(!all_.empty());
  for (System& system : all_) {
    if (!system.make_client) continue;
    system.workloads.insert(system.workloads.begin(), {system.name, "", system.make_client});
  }
}

const System* Systems::find(std::string_view name) const {
  if (name.empty()) return &all_.front();
  for (const System& system : all_) {
    if (system.name == name) return &system;
  }
  return nullptr;
}

const System& Systems::of(const Scenario& scenario) const {
  const System* const found = find(scenario.system);
  PLUMB_ASSERT(found != nullptr, scenario.system);
  return *found;
}

Scenario Systems::default_scenario() const {
  const System& system = first();
  Scenario scenario = system.scenario;
  if (scenario.name.empty()) scenario.name = system.name;
  if (scenario.workloads.empty()) {
    PLUMB_ASSERT(!system.workloads.empty(), system.name + " has no client");
    // As long as the faults go on.
    scenario.workloads = {{.kind = system.workloads.front().name,
                           .clients = 3,
                           .operations = 40,
                           .think_ms = {0, 1'000}}};
  }
  if (!scenario.swarm && scenario.faults.empty()) scenario.swarm = Swarm{.count = {2, 8}};
  const Status good = check_scenario(scenario, system.name);
  PLUMB_ASSERT(good.ok(), good.error().detail);
  const Status known = complete(scenario, system.name);
  PLUMB_ASSERT(known.ok(), known.error().detail);
  return scenario;
}

Status Systems::complete(Scenario& scenario, std::string_view origin) const {
  const auto refuse = [&](const Problem& problem) {
    return Error{Errc::kInvalid, std::string(origin) + ": " + problem};
  };
  const System* const system = find(scenario.system);
  if (system == nullptr) return refuse("/system: " + unknown("system", scenario.system, all_));
  if (scenario.program && !system->prepare_program)
    return refuse("/program: " + system->name + R"( runs none; set "system": "program")");
  Problem problem = check_workloads(*system, scenario);
  if (problem.empty()) problem = check_options(*system, scenario);
  if (problem.empty()) problem = check_raft_settings(*system, scenario);
  if (!problem.empty()) return refuse(problem);
  scenario.system = system->name;
  if (const auto faults = scenario.subject().faults; scenario.swarm && !faults.empty()) {
    scenario.swarm->default_kinds.assign(faults.begin(), faults.end());
  } else if (scenario.swarm && !system->make_cluster) {
    scenario.swarm->default_kinds = ordinary_faults(*system);
  }
  for (const Option& option : system->options) scenario.options.emplace(option.name, option.value);
  const PreflightProgress progress;
  return system->prepare_program ? system->prepare_program(scenario, origin) : Status();
}

}  // namespace plumbline::scenarios
