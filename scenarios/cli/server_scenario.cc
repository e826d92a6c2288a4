#include "scenarios/cli/server_scenario.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "checker/history/names.h"
#include "checker/level_fit.h"
#include "scenarios/explore/episodes.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/workload/generated_client.h"
#include "scenarios/workload/generators.h"

namespace plumbline::cli {
namespace {

using scenarios::Fault;
using scenarios::FaultKind;
using scenarios::Scenario;

constexpr std::int64_t kDefaultSeconds = 30;
constexpr std::int64_t kRecoveryMs = 60'000;
// Below the million at which the values of one client would be those of the next.
constexpr std::int64_t kOperationsMax = 900'000;

std::vector<std::string_view> workload_names() {
  std::vector<std::string_view> names;
  for (const scenarios::GeneratorInfo& one : scenarios::generators()) names.emplace_back(one.name);
  return names;
}

Result<Fault> fault_named(const std::string& name, const harness::ServerFile& file) {
  if (const auto kind = scenarios::fault_kind_named(name)) return Fault{.kind = *kind};
  if (file.defines("fault_" + name)) return Fault{.kind = FaultKind::kOwn, .only = name};
  const std::vector<std::string> own = file.own_faults();
  std::vector<std::string_view> known(own.begin(), own.end());
  for (const scenarios::FaultShape& shape : scenarios::fault_shapes())
    known.emplace_back(shape.name);
  return Error{Errc::kInvalid, "--faults: " + checker::unknown_name("fault", name, known)};
}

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
  return Error{Errc::kInvalid, fmt::format("--level {} does not fit the workload {}: {}", level,
                                           workload.name, reason)};
}

}  // namespace

void ServerRun::add_options(CLI::App& command) {
  const std::string workloads = fmt::format("{}", fmt::join(workload_names(), ", "));
  for (CLI::Option* const option :
       {command.add_option("--workload", workload, "instead of SCENARIO: " + workloads),
        command
            .add_option(
                "--faults", faults,
                "instead of SCENARIO: kinds that `explain faults` lists, own faults, or none")
            ->delimiter(',')
            ->each([this](const std::string&) { names_faults = true; }),
        command.add_option("--nodes", nodes, "instead of SCENARIO: number of nodes")
            ->check(CLI::Range(1, 15))})
    option->capture_default_str()->needs("--server")->excludes("SCENARIO");
}

Result<Scenario> ServerRun::draw(const harness::ServerFile& file, std::int64_t seconds,
                                 std::uint64_t seed) const {
  const scenarios::GeneratorInfo* const generator = scenarios::generator_named(workload);
  if (generator == nullptr) {
    return Error{Errc::kInvalid,
                 "--workload: " + checker::unknown_name("workload", workload, workload_names())};
  }
  const std::int64_t ms = (seconds == 0 ? kDefaultSeconds : seconds) * 1000;
  Scenario scenario;
  scenario.name = scenario.system = "server";
  scenario.quiet_ms = kRecoveryMs;
  scenario.duration_ms = ms + kRecoveryMs;
  scenario.cluster.nodes = nodes;
  // A client at a node that is cut off waits in its first write, and would miss the stale reads.
  // Readers of a queue would keep it empty, so that it had nothing to lose.
  const bool has_readers =
      generator->reads == scenarios::GeneratorInfo::Reads::kAlways && workload != "queue";
  const std::int64_t readers = has_readers ? nodes : 0;
  scenario.options[scenarios::kReadersOption] = readers;
  // Transactions show their anomalies only if they overlap.
  const bool has_transactions =
      workload == "list-append" || workload == "rw-register" || workload == "bank";
  const std::int64_t think_ms =
      std::max<std::int64_t>(has_transactions ? 10 : 100, 3 * ms / kOperationsMax);
  scenario.workloads = {{.kind = workload,
                         .clients = std::max<std::int64_t>(nodes, 5) + readers,
                         .operations = kOperationsMax,
                         .think_ms = {0, think_ms},
                         .timeout_ms = 5'000}};
  std::vector<Fault> kinds;
  for (const std::string& name : faults) {
    if (name == "none") continue;
    const Result<Fault> fault = fault_named(name, file);
    if (!fault) return fault.error();
    const std::uint32_t needed = scenarios::shape_of(fault->kind).nodes_min();
    if (nodes >= needed) kinds.push_back(*fault);
    if (nodes < needed && names_faults)
      return Error{Errc::kInvalid, fmt::format("{} needs at least --nodes {}", name, needed)};
  }
  scenario.faults = scenarios::draw_episodes(scenario, kinds, file.knows_leader(), seed);
  return scenario;
}

std::string settings_without_effect(const Scenario& scenario, const RealSetup& setup) {
  using scenarios::Range;
  std::map<std::string, Range> defaults;
  Scenario plain;
  for_each_range(plain,
                 [&](const std::string& path, Range& range, auto) { defaults[path] = range; });
  std::vector<std::string> paths;
  Scenario given = scenario;
  // A saved run has drawn its own spreads from those of the defaults.
  for_each_range(given, [&](const std::string& path, Range& range, auto) {
    const bool is_of_world =
        path.starts_with("network/") || path.starts_with("disk/") || path.starts_with("clock/");
    const bool is_of_client = path.ends_with("/value_bytes") || path.ends_with("/stall_ppm");
    if ((is_of_world || (is_of_client && setup.server_file)) &&
        (range.low < defaults[path].low || range.high > defaults[path].high))
      paths.push_back("/" + path);
  });
  for (std::size_t i = 0; i < scenario.workloads.size(); ++i) {
    if (scenario.workloads[i].served_within_ms != 0)
      paths.push_back(fmt::format("/workloads/{}/served_within_ms", i));
  }
  if (scenario.strict) paths.emplace_back("/strict");
  return fmt::format("{}", fmt::join(paths, ", "));
}

Status fit_to_server(const Scenario& scenario, RealSetup& setup) {
  const auto refuse = [&](const std::string& reason) {
    return Error{Errc::kInvalid, scenario.name + reason};
  };
  if (scenario.workloads.size() > 1)
    return refuse(
        " has several workloads, but --server takes one; give each a scenario of its own");
  if (const std::string idle = settings_without_effect(scenario, setup); !idle.empty())
    return refuse(" has settings that have no effect on a real server: " + idle + "; remove them");
  for (const Fault& fault : scenario.faults) {
    if (fault.where != scenarios::Structure::kAny)
      return refuse(" has a fault with \"where\"; set FILES_TO_DAMAGE in the script instead");
    if (fault.kind == FaultKind::kOwn && !fault.only.empty() &&
        !setup.server_file->defines("fault_" + fault.only))
      return refuse(" needs a function fault_" + fault.only + "() in " + setup.server);
  }
  const scenarios::WorkloadSpec& spec = scenario.workloads.front();
  const scenarios::GeneratorInfo& workload = *scenarios::generator_named(spec.kind);
  const std::int64_t readers = scenario.options.at(scenarios::kReadersOption).high;
  if (readers > 0 && workload.reads != scenarios::GeneratorInfo::Reads::kAlways)
    return refuse(" has readers, but " + spec.kind + " does not read during faults; remove them");
  if (readers >= spec.clients.low) return refuse(" has only readers; give it more clients");
  if (setup.level.empty() && spec.kind == "set-full") setup.level = "linearizable";
  return check_level(workload, setup.level);
}

}  // namespace plumbline::cli
