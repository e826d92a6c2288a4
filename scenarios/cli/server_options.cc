// The options of `sim` for unchanged servers, and the scenarios that they stand for.

#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/for_terminal.h"
#include "scenarios/cli/bin_scenario.h"
#include "scenarios/cli/server_scenario.h"
#include "scenarios/cli/shared_options.h"
#include "scenarios/cli/subject_options.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/run/checkout.h"
#include "scenarios/run/preflight.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/subject.h"
#include "scenarios/subjects/compose/config.h"
#include "scenarios/subjects/script/simulated/prepared_server.h"
#include "scenarios/workload/generated_client.h"
#include "scenarios/workload/timetable.h"

namespace plumbline::cli {
namespace {

using scenarios::Scenario;

constexpr const char* kServerGroup = "An unchanged server";
constexpr const char* kLaunchSuite = "examples/servers/etcd-api";
// A simulated operation costs far more than a real one, so the clients pause longer.
constexpr std::int64_t kSlowerClients = 8;
// A server that has reserved its space, or that only serves from memory, may never meet an error.
constexpr std::int64_t kAwaitEffectMs = 15'000;

struct ServerArguments {
  std::string script;
  std::string launch;
  std::string level;
  std::string file_system;
  bool may_lose_writes = false;
  std::int64_t seconds = scenarios::kScriptSubject.seconds;
  ServerRun run;
};

scenarios::ProgramSpec server_program(const ServerArguments& given) {
  std::error_code error;
  scenarios::ProgramSpec program{
      .command = {scenarios::relative_to_current_folder(given.script) + given.launch},
      .folder = std::filesystem::current_path(error)};
  if (!given.level.empty()) program.levels = {given.level};
  program.server = {.is_launched = !given.launch.empty(),
                    .may_lose_writes = given.may_lose_writes,
                    .is_compose = !given.script.empty() && compose::is_compose_file(given.script),
                    .poll_interval_ms = 0};
  return program;
}

void choose_file_system(const ServerArguments& given, Scenario& scenario) {
  using enum scenarios::FileSystem;
  if (!given.file_system.empty())
    scenario.disk.file_system = given.file_system == "posix" ? kPosix : kLinux;
}

// "redis-set". Several servers can then share a folder of results.
std::string name_with_server(const ServerArguments& given, const std::string& name) {
  const std::string word = given.script + given.launch.substr(0, given.launch.find(' '));
  const std::string plain = regression_name(word);
  return plain.substr(plain.find('-') + 1) + "-" + name;
}

// They are bound to the arguments of --bin.
Status read_shared_options(const CLI::App& sim, ServerArguments& given) {
  const auto read = [&](const char* name, auto& value) { return read_option(sim, name, value); };
  ServerRun& run = given.run;
  run.names_workload = read("--workload", run.workload);
  run.names_faults = read("--faults", run.faults);
  read("--time", given.seconds);
  read("--clients", run.client_count);
  read("--keys", run.keys);
  read("--fault-interval", run.fault_interval);
  if (double rate = 0; read("--rate", rate)) run.set_rate(rate);
  if (std::vector<std::string> levels; read("--level", levels)) {
    if (levels.size() > 1)
      return Error{Errc::kInvalid, "--level: a server is held to one level; name the strictest"};
    given.level = level_named(levels.front());
  }
  std::vector<std::string> nodes;
  return read("--nodes", nodes) ? run.set_nodes(nodes, kBinNodesMax) : Status();
}

Result<Suite> suite_of_options(ServerArguments given) {
  Scenario bare{.system = scenarios::kScriptSubject.system, .program = server_program(given)};
  const Result<servers::PreparedServer> server = servers::read_server(bare);
  if (!server)
    return Error{Errc::kInvalid,
                 (bare.subject().has_images ? "" : "--server ") + server.error().detail};
  given.run.complete(server->file, 0);
  Result<ServerRun::Plan> plan = given.run.plan(server->file, given.seconds);
  if (!plan) return plan.error();
  Scenario& scenario = plan->scenario;
  scenario.name = name_with_server(given, given.run.workload);
  scenario.program = bare.program;
  choose_file_system(given, scenario);
  plan->pacing.await_effect_ms = kAwaitEffectMs;
  scenario.program->server->pacing = plan->pacing;
  using enum scenarios::FaultKind;
  if (!given.run.names_faults)
    scenario.program->server->occasional_faults = {
        kDiskSyncError, kDiskWriteError, kDiskFull, kDiskSlow, kClockStep, kPreempt, kCrashAtCall};
  if (!plan->kinds.empty()) scenario.swarm.emplace();
  for (const scenarios::Fault& one : plan->kinds) {
    if (one.only.empty()) scenario.swarm->kinds.push_back(one.kind);
    if (!one.only.empty()) scenario.program->server->own_faults.push_back(one.only);
  }
  scenarios::WorkloadSpec& workload = scenario.workloads.front();
  if (workload.kind == scenarios::kCommandsWorkload) return std::vector{scenario};
  workload.think_ms.high *= kSlowerClients;
  // Enough for the longest waits, but few enough for the lists of `why`.
  const std::int64_t longest_ms = 4 * (scenario.duration_ms + plan->pacing.await_failover_ms);
  workload.operations =
      std::min(workload.operations.high, given.run.rate ? *given.run.rate * longest_ms / 1'000
                                                        : 2 * longest_ms / workload.think_ms.high);
  return std::vector{scenario};
}

Result<Suite> suite_of_files(const Program& program, const ServerArguments& given,
                             std::vector<std::string> paths) {
  if (paths.empty())
    paths = {find_in_tree(kLaunchSuite).empty() ? kLaunchSuite : find_in_tree(kLaunchSuite)};
  std::vector<Scenario> suite;
  for (const std::string& path : suite_paths(program, paths, "")) {
    Result<Scenario> scenario = scenarios::load_scenario(path);
    if (!scenario) return scenario.error();
    if (scenario->system.empty()) scenario->system = scenarios::kScriptSubject.system;
    const auto speaks_etcd = [&](const scenarios::System& one) {
      return one.speaks_etcd && one.name == scenario->system;
    };
    if (!given.launch.empty() && std::ranges::none_of(program.systems.all(), speaks_etcd)) {
      return Error{Errc::kInvalid, "--launch starts servers of etcd's API, but " + path +
                                       " is no scenario of the system mvcc; others need --server"};
    }
    scenario->name = name_with_server(given, scenario->name);
    scenario->program = server_program(given);
    choose_file_system(given, *scenario);
    Scenario completed = *scenario;
    const Status known = program.systems.complete(completed, path);
    // The campaign reports a failed preflight, and saves its run.
    if (!known && !is_preflight(completed)) return known.error();
    suite.push_back(known ? completed : *scenario);
  }
  if (suite.empty()) return Error{Errc::kInvalid, "found no *.json file; name a scenario"};
  return suite;
}

Status check_printable(const ServerArguments& given) {
  const scenarios::ProgramSpec named = server_program(given);
  const std::string all = named.command.front() + " in " + named.folder;
  if (for_terminal(all) == all) return {};
  return Error{Errc::kInvalid, for_terminal(all) + " is not printable UTF-8; use another name"};
}

Result<Suite> suite_of_crash_points(const CLI::App& crash, ServerArguments given) {
  if (const Status good = check_printable(given); !good) return good.error();
  crash.get_option("--file-system")->results(given.file_system);
  read_option(crash, "--time", given.seconds);
  if (compose::is_compose_file(given.script))
    return Error{
        Errc::kInvalid,
        "--server " + given.script +
            ": crash takes no Compose file; use sim, whose seeds have the fault crash-at-call"};
  given.run.names_workload = crash.count("--workload") > 0;
  given.run.names_nodes = crash.count("--nodes") > 0;
  given.run.faults.clear();
  given.run.names_faults = true;
  Result<Suite> suite = suite_of_options(given);
  if (!suite) return suite;
  Scenario& scenario = suite->front();
  scenario.program->server->pacing.reset();
  scenario.program->server->crash.emplace();
  scenario.options[scenarios::kReadersOption] = 0;
  // An answer reaches its client before the next sync ends, so that the point before this sync has
  // that acknowledgement. And requests arrive during a sync, as a group commit needs.
  scenario.network = {.latency_us = 50, .slow_ppm = 0};
  scenario.disk.write_us = 50;
  scenario.disk.sync_us = 10'000;
  return suite;
}

Result<Suite> suite_of_server(const CLI::App& sim, const Program& program, ServerArguments given,
                              std::vector<std::string> paths) {
  if (sim.count("--server") + sim.count("--launch") == 0) {
    if (paths.size() > 1)
      return Error{Errc::kInvalid,
                   "name only one Compose file, and no scenario beside it; `docker compose config "
                   "--format json` merges several"};
    given.script = std::exchange(paths, {}).front();
  }
  std::ranges::replace(given.launch, '\n', ' ');
  if (const Status good = check_printable(given); !good) return good.error();
  if (const Status read = read_shared_options(sim, given); !read) return read.error();
  const bool has_options = sim.count("--launch") == 0 && paths.empty();
  return has_options ? suite_of_options(given) : suite_of_files(program, given, paths);
}

}  // namespace

Program::MakeSuite add_server_options(CLI::App& sim, const Program& program) {
  const auto given = std::make_shared<ServerArguments>();
  // The defaults of servers are the same, except for these.
  for (const auto& [name, of_servers] :
       {std::pair("--workload", "register"),
        {"--rate", "by the clients"},
        {"--clients", "5, and a reader for each node"},
        {"--faults",
         "partition,kill,pause,power-loss,power-loss-all, and in some seeds "
         "disk-sync-error, disk-write-error, disk-full, disk-slow, clock-step, preempt and "
         "crash-at-call; a Compose file also gets terminate, replace, reset-connections, delay and "
         "upgrade"},
        {"--fault-interval", "up to 3.5"}}) {
    CLI::Option* const option = sim.get_option(name);
    const std::string of_nodes = option->get_default_str();
    option->default_str((of_nodes.empty() ? "none" : of_nodes) + "; with --server " + of_servers);
  }
  const std::string usual_group = sim.option_defaults()->get_group();
  sim.option_defaults()->group(kServerGroup);
  sim.add_option("--server", given->script, "script of any server, as for real")
      ->excludes("--bin", "--plant");
  sim.add_option("--launch", given->launch,
                 "shell command that starts one server of etcd's API, as for real (default "
                 "SCENARIO: " +
                     std::string(kLaunchSuite) + ")")
      ->excludes("--bin", "--plant", "--server");
  sim.add_option("--file-system", given->file_system,
                 "what a loss of power may leave: what ext4 or XFS can, or all that POSIX allows")
      ->check(CLI::IsMember({"linux", "posix"}))
      ->default_str("linux");
  given->run.add_fault_length(sim);
  add_loss_option(sim, given->may_lose_writes);
  sim.option_defaults()->group(usual_group);
  return [&sim, &program, given](const std::vector<std::string>& paths) {
    return suite_of_server(sim, program, *given, paths);
  };
}

Program::MakeSuite add_crashed_server_options(CLI::App& crash) {
  // Each disk repeats the run up to its point, so that run is small.
  const auto given = std::make_shared<ServerArguments>(
      ServerArguments{.seconds = 1, .run = {.nodes = 1, .rate = 20, .client_count = "2"}});
  const std::string usual_group = crash.option_defaults()->get_group();
  crash.option_defaults()->group(kServerGroup);
  crash.add_option("--server", given->script,
                   "script of any server, in place of --run and --check");
  const auto add = [&](const char* name, auto& value, const char* text) {
    return crash.add_option(all_names_of(name), value, text)
        ->needs("--server")
        ->capture_default_str();
  };
  ServerRun& run = given->run;
  add("--workload", run.workload, "as for sim --server");
  add("--nodes", run.nodes, "number of nodes; the first one loses power")->check(CLI::Range(1, 15));
  add("--clients", run.client_count, "number of clients");
  add("--keys", run.keys, "number of keys")->check(CLI::Range(1, 100'000));
  add("--rate", run.rate, "operations a second of all clients")
      ->check(CLI::Range(1, 100'000))
      ->default_str("20");
  add_promise_options(crash, given->level, given->may_lose_writes);
  crash.option_defaults()->group(usual_group);
  return [&crash, given](const auto&) { return suite_of_crash_points(crash, *given); };
}

}  // namespace plumbline::cli
