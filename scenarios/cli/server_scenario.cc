#include "scenarios/cli/server_scenario.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "checker/history/names.h"
#include "scenarios/cli/shared_options.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/subject.h"
#include "scenarios/subjects/script/own_workload.h"
#include "scenarios/subjects/script/script_fit.h"
#include "scenarios/swarm/episodes.h"
#include "scenarios/workload/generated_client.h"
#include "scenarios/workload/generators.h"
#include "scenarios/workload/timetable.h"

namespace plumbline::cli {
namespace {

using harness::generator_for;
using scenarios::Fault;
using scenarios::FaultKind;
using scenarios::Scenario;

constexpr std::int64_t kDefaultSeconds = 30;
constexpr std::int64_t kServerKeysMax = 1'000;
constexpr Duration kRecovery = seconds(60);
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

// An empty text leaves the range.
Status read_seconds_range(const char* option, std::string_view text, scenarios::Range& ms) {
  const Result<scenarios::Range> given = text.empty() ? ms : parse_seconds_range(option, text);
  if (!given) return given.error();
  ms = *given;
  return {};
}

std::int64_t whole_ms(Duration time) { return time.ns / milliseconds(1).ns; }

// Starting a command costs far more than an operation of a client, so a run has a budget. The
// faults of containers also wait for grace periods, and have more kinds.
void add_commands(const ServerRun& run, bool has_containers, Scenario& scenario) {
  const std::int64_t clients = run.clients.value_or(8);
  const std::int64_t rate = run.rate.value_or(2);
  const std::int64_t starts =
      (has_containers ? 4 : 2) * rate * (scenario.duration_ms - scenario.quiet_ms) / 1'000;
  scenario.options[scenarios::kRateOption] = rate;
  scenario.workloads = {{.kind = scenarios::kCommandsWorkload,
                         .clients = clients,
                         .operations = std::min(kOperationsMax, (starts + clients - 1) / clients),
                         .think_ms = 0}};
}

Status add_workload(ServerRun run, const harness::ServerFile& file, Scenario& scenario) {
  if (run.keys > kServerKeysMax)
    return Error{Errc::kInvalid,
                 fmt::format("--keys {}: a server takes at most {}", run.keys, kServerKeysMax)};
  if (!run.client_count.empty()) {
    const Result<std::int64_t> count = parse_clients(run.client_count, run.nodes, 200);
    if (!count) return count.error();
    run.clients = *count;
  }
  const std::string& workload = run.workload;
  if (workload == scenarios::kCommandsWorkload) {
    add_commands(run, file.container_of(NodeId(1)) != nullptr, scenario);
    return {};
  }
  const std::set<NodeId>& declared = file.declared().serving;
  const std::int64_t serving = declared.empty() ? run.nodes : std::ssize(declared);
  // A client at a node that is cut off waits in its first write, and would miss the stale reads.
  // Readers of a queue would keep it empty, so that it had nothing to lose.
  const bool has_readers =
      generator_for(workload)->reads == scenarios::GeneratorInfo::Reads::kAlways &&
      workload != "queue";
  const std::int64_t clients =
      run.clients.value_or(std::max<std::int64_t>(serving, 5) + (has_readers ? serving : 0));
  scenario.options[scenarios::kReadersOption] =
      has_readers ? std::clamp<std::int64_t>(clients - serving, 0, serving) : 0;
  scenario.options[scenarios::kRateOption] = run.rate.value_or(0);
  // Transactions show their anomalies only if they overlap.
  const bool has_transactions =
      workload == "list-append" || workload == "rw-register" || workload == "bank";
  const std::int64_t think_ms = std::max<std::int64_t>(has_transactions ? 10 : 100,
                                                       3 * scenario.duration_ms / kOperationsMax);
  scenario.workloads = {{.kind = workload,
                         .clients = clients,
                         .operations = kOperationsMax,
                         .keys = run.keys,
                         .think_ms = {0, run.rate ? 0 : think_ms},
                         .timeout_ms = whole_ms(file.declared().answer_within)}};
  return {};
}

CLI::Option* in_place_of_scenario(CLI::Option* option) {
  return option->description("with --server, in place of SCENARIO: " + option->get_description())
      ->needs("--server")
      ->excludes("SCENARIO");
}

}  // namespace

void add_loss_option(CLI::App& command, bool& may_lose_writes) {
  command
      .add_flag("--may-lose-writes", may_lose_writes,
                "the server does not promise durability: only the level and agreement are judged")
      ->needs("--server");
}

void add_promise_options(CLI::App& command, std::string& level, bool& may_lose_writes) {
  command.add_option(all_names_of("--level"), level, "the guarantee to check")
      ->transform(level_named)
      ->default_str("the strictest")
      ->needs("--server");
  add_loss_option(command, may_lose_writes);
}

Status ServerRun::set_nodes(const std::vector<std::string>& values, std::int64_t most) {
  const Result<NodesOption> given = parse_nodes(values, most);
  if (!given) return given.error();
  nodes = given->count;
  names_nodes = true;
  return {};
}

void ServerRun::set_rate(double given) { rate = std::max<std::int64_t>(1, std::llround(given)); }

void ServerRun::add_options(CLI::App& command) {
  const auto add = [&](const char* name, auto& value, const std::string& text) {
    return in_place_of_scenario(command.add_option(all_names_of(name), value, text));
  };
  const auto note = [](bool& is_named) {
    return [&is_named](const std::string&) { is_named = true; };
  };
  add("--workload", workload,
      fmt::format("{}; or own, which is the default if the script has generate",
                  fmt::join(workload_names(), ", ")))
      ->each(note(names_workload))
      ->capture_default_str();
  add("--faults", faults, "kinds that `explain faults` lists, custom faults, or none")
      ->delimiter(',')
      ->each(note(names_faults))
      ->capture_default_str();
  const auto take_nodes = [this](const std::vector<std::string>& values) {
    if (const Status good = set_nodes(values, 15); !good)
      throw CLI::ValidationError(good.error().detail);
  };
  in_place_of_scenario(command.add_option_function<std::vector<std::string>>(
                           all_names_of("--nodes"), take_nodes, "number of nodes"))
      ->allow_extra_args(false)
      ->default_str(std::to_string(nodes))
      ->excludes("--target");
  in_place_of_scenario(command.add_option_function<double>(
                           "--rate", [this](double given) { set_rate(given); },
                           "operations a second of all clients"))
      ->default_str("about 20 of each")
      ->check(CLI::Range(0.001, 1e5));
  add("--clients", client_count, "number of clients; 2n is two for each node")
      ->default_str("5, and a reader for each node");
  add("--keys", keys, "number of keys")->check(CLI::Range(1, 100'000))->capture_default_str();
  add("--fault-interval", fault_interval, "seconds between two faults, or a range A..B")
      ->default_str("up to 3.5");
  const auto refuse_file_system = [](const std::string& name) {
    throw CLI::ValidationError("--file-system " + name +
                               ": real hosts have the kernel's own ext4; remove this option, or "
                               "use sim --server");
  };
  command.add_option_function<std::string>("--file-system", refuse_file_system)->group("");
  add_fault_length(command)->needs("--server")->excludes("SCENARIO");
}

CLI::Option* ServerRun::add_fault_length(CLI::App& command) {
  return command
      .add_option(
          "--fault-length", fault_length,
          "with --server, in place of SCENARIO: seconds that a fault lasts, or a range A..B")
      ->default_str("up to 7");
}

void ServerRun::complete(const harness::ServerFile& file, std::size_t targets) {
  workload = workload_for_servers(workload);
  if (!names_workload && file.defines("generate")) workload = harness::kOwnWorkload;
  if (!names_workload && (!file.defines("client") || !file.declared().test_commands.empty()))
    workload = scenarios::kCommandsWorkload;
  if (!names_nodes) nodes = file.declared().nodes.value_or(nodes);
  if (targets > 0) nodes = static_cast<std::int64_t>(targets);
  if (targets > 0 && !names_faults) faults.clear();
  if (names_faults || file.container_of(NodeId(1)) == nullptr) return;
  faults.insert(faults.end(), {"terminate", "replace", "reset-connections", "delay"});
  if (std::ranges::any_of(file.services(), [](const auto& one) { return !one.second.empty(); }))
    faults.emplace_back("upgrade");
}

Result<Scenario> ServerRun::draw(const harness::ServerFile& file, std::int64_t seconds,
                                 std::uint64_t seed) const {
  const Result<Plan> planned = plan(file, seconds);
  if (!planned) return planned.error();
  return with_paced_faults(planned->scenario, planned->kinds, planned->pacing, file.knows_leader(),
                           seed);
}

Result<ServerRun::Plan> ServerRun::plan(const harness::ServerFile& file,
                                        std::int64_t seconds) const {
  if (generator_for(workload) == nullptr && workload != scenarios::kCommandsWorkload) {
    std::vector<std::string_view> known = workload_names();
    known.emplace_back(scenarios::kCommandsWorkload);
    return Error{Errc::kInvalid,
                 "--workload: " + checker::unknown_name("workload", workload, known)};
  }
  const harness::Declarations& declared = file.declared();
  const std::int64_t ms = (seconds == 0 ? kDefaultSeconds : seconds) * 1000;
  Scenario scenario;
  scenario.name = scenario.system = scenarios::kScriptSubject.system;
  scenario.quiet_ms =
      whole_ms(declared.recover_within.value_or(std::max(kRecovery, declared.start_within)));
  scenario.duration_ms = ms + scenario.quiet_ms;
  scenario.cluster.nodes = nodes;
  if (const Status added = add_workload(*this, file, scenario); !added) return added.error();
  std::vector<Fault> kinds;
  for (const std::string& name : faults) {
    if (name == "none") continue;
    const Result<Fault> fault = fault_named(name, file);
    if (!fault) return fault.error();
    const std::uint32_t needed = scenarios::shape_of(fault->kind).nodes_min();
    if (nodes >= needed) kinds.push_back(*fault);
    if (nodes >= needed && !names_faults) scenario.drawn_kinds.push_back(fault->kind);
    if (nodes < needed && names_faults)
      return Error{Errc::kInvalid, fmt::format("{} needs at least --nodes {}", name, needed)};
  }
  scenarios::Pacing pacing = scenarios::default_pacing(scenario, kinds.size());
  // The further default kinds for containers make a run longer, and no fault shorter.
  if (!names_faults) {
    const std::size_t usual = std::min(kinds.size(), ServerRun().faults.size());
    pacing.length_ms = scenarios::default_pacing(scenario, usual).length_ms;
  }
  Status good = read_seconds_range("--fault-length", fault_length, pacing.length_ms);
  if (good) good = read_seconds_range("--fault-interval", fault_interval, pacing.interval_ms);
  if (!good) return good.error();
  pacing.await_recovery_ms = scenario.quiet_ms;
  // Without leader(), nothing ends the wait early.
  const std::int64_t failover_ms =
      std::min(ms, kDefaultSeconds * 1000) * (file.knows_leader() ? 6 : 3) / 2;
  const bool has_leader = file.services().empty() || file.knows_leader();
  pacing.await_failover_ms =
      whole_ms(declared.failover_within.value_or(milliseconds(has_leader ? failover_ms : 0)));
  return Plan{std::move(scenario), std::move(kinds), pacing};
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
  if (scenario.disk.file_system == scenarios::FileSystem::kPosix)
    paths.emplace_back("/disk/file_system");
  if (scenario.strict) paths.emplace_back("/strict");
  return fmt::format("{}", fmt::join(paths, ", "));
}

Status fit_to_server(const Scenario& scenario, RealSetup& setup) {
  const std::string idle = settings_without_effect(scenario, setup);
  if (idle.empty()) return harness::fit_to_script(scenario, *setup.server_file, setup.level);
  return Error{Errc::kInvalid, scenario.name +
                                   " has settings that have no effect on a real server: " + idle +
                                   "; remove them"};
}

}  // namespace plumbline::cli
