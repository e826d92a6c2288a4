#include "scenarios/subjects/script/simulated/server_system.h"

#include <algorithm>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>

#include "scenarios/run/preflight.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/subjects/common/settle.h"
#include "scenarios/subjects/script/own_workload.h"
#include "scenarios/subjects/script/script_fit.h"
#include "scenarios/subjects/script/server_system.h"
#include "scenarios/subjects/script/simulated/recorded_server.h"
#include "scenarios/subjects/script/simulated/server_cluster.h"
#include "scenarios/subjects/script/simulated/service_hosts.h"
#include "scenarios/subjects/script/simulated/variables.h"
#include "scenarios/swarm/swarm.h"
#include "scenarios/workload/generated_client.h"
#include "scenarios/workload/timetable.h"

namespace plumbline::servers {
namespace {

using scenarios::Scenario;
using scenarios::System;

std::string problem_of_crash_points(const Scenario& scenario) {
  const scenarios::CrashSpec& spec = *scenario.program->server->crash;
  if (spec.fails_calls || spec.failing_call || spec.points.size() > 2)
    return "/program/server/crash: a server takes only up to two points, and no failing call";
  KeyedRandom random(1);
  if (!has_script_clients(scenario) || scenario.swarm || !scenario.faults.empty() ||
      draw(scenario, random) != scenario)
    return "/program/server/crash: needs the clients of a script, and neither faults nor ranges";
  return {};
}

// "/path: what", or empty.
std::string problem_of_server(const Scenario& scenario) {
  if (!scenario.program) return "/program: is missing; name the script with --server";
  if (!scenario.subject().has_hosts)
    return "/program: " + scenario.system + R"( runs none; set "system": "program")";
  if (scenario.program->command.size() != 1 || scenario.program->command.front().empty())
    return "/program/command: must have one word, which is the script of the server";
  for (const std::string& one : scenario.program->variables) {
    if (one.find('=') == std::string::npos) return "/program/variables: write NAME=VALUE";
  }
  for (const std::string& one : scenario.program->server->variables) {
    if (one.find('=') == std::string::npos) return "/program/server/variables: write NAME=VALUE";
  }
  if (scenario.cluster.spares.high > 0) return "/cluster/spares: a server has none; remove them";
  if (scenario.mode == scenarios::Mode::kSafety) return "/mode: a server needs liveness";
  if (scenario.strict || scenario.recovery_timeouts + scenario.steady_timeouts > 0)
    return "/strict, /recovery_timeouts and /steady_timeouts: are not possible with a server";
  const auto& pacing = scenario.program->server->pacing;
  if (pacing && scenario.swarm && !scenario.faults.empty())
    return "/faults: are not possible beside a paced swarm; remove one of the two";
  return scenario.has_crash_points() ? problem_of_crash_points(scenario) : "";
}

void spare_hosts_with_commands(const PreparedServer& server, scenarios::ServerSpec& spec) {
  const harness::Declarations& declared = server.file.declared();
  for (const NodeId node : server.hosts_with_commands) {
    if (declared.spares_none || std::ranges::count(declared.exposed, server.file.name_of(node)) > 0)
      continue;
    if (std::ranges::count(spec.spared, node.value) == 0) spec.spared.push_back(node.value);
  }
}

// Prepares each server once. The process of a seed inherits that.
class Preparations {
 public:
  explicit Preparations(System system) : system_(std::move(system)) {}

  struct Entry {
    std::shared_ptr<PreparedServer> server;
    Status works;
    inputs::Inputs inputs = {};
  };

  Result<Entry> of(Scenario scenario, std::int64_t nodes) {
    const scenarios::ProgramSpec& program = *scenario.program;
    const std::string workload =
        has_script_clients(scenario) ? scenario.workloads.front().kind : "";
    const Name name{program.command,
                    program.folder,
                    program.shown_as,
                    program.variables,
                    program.server->variables,
                    workload,
                    nodes};
    if (known_.contains(name)) return known_.at(name);
    scenario.cluster.nodes = nodes;
    Result<PreparedServer> read = read_server(scenario);
    if (!read) return read.error();
    if (const Status named = take_names(read->file, scenario); !named) return named.error();
    if (const Status fits = fit_script(scenario, read->file); !fits) return fits.error();
    Entry entry{std::make_shared<PreparedServer>(std::move(*read)), {}};
    run_setup(*entry.server);
    try_out(scenario, entry);
    // The server may need something that its setup has left outside of the disk.
    if (!entry.works && entry.server->file.text().find("setup") != std::string::npos) {
      entry.server->disks.clear();
      entry.server->start_ranks.clear();
      try_out(scenario, entry);
    }
    return known_[name] = entry;
  }

  Status complete(Scenario& scenario, std::string_view origin) {
    if (const std::string problem = problem_of_server(scenario); !problem.empty())
      return Error{Errc::kInvalid, std::string(origin) + ": " + problem};
    scenarios::ProgramSpec& program = *scenario.program;
    program.machine_lacks = programs::lacks_of_machine(program);
    // Wrong clocks are a fault that the user has to name.
    if (scenario.clock == scenarios::ClockSpec()) scenario.clock = {0, 0};
    std::optional<Scenario> failed;
    const Status works = settle(scenario, origin, failed);
    if (!works && failed) scenario = std::move(*failed);
    return works;
  }

  // REQUIRES: complete() has accepted the scenario, which has crash points.
  RecordedServer& recording_of(Scenario scenario) {
    scenario.program->server->crash.emplace();
    const auto known = std::ranges::find(recordings_, scenario, &RecordedServer::scenario);
    if (known != recordings_.end()) return *known;
    return recordings_.emplace_back(system_, scenario,
                                    of(scenario, scenario.cluster.nodes.low)->server);
  }

 private:
  using Words = std::vector<std::string>;
  using Name = std::tuple<Words, std::string, std::string, Words, Words, std::string, std::int64_t>;

  // `failed` gets the scenario of a preflight that has failed.
  Status settle(Scenario& scenario, std::string_view origin, std::optional<Scenario>& failed) {
    scenarios::ProgramSpec& program = *scenario.program;
    const auto outcome_of = [&](const Entry& entry, std::int64_t nodes) {
      if (entry.works || is_preflight(scenario)) return Status();
      failed = preflight_of(scenario, nodes);
      // The file of a run needs a client. Those of a store start only after the preflight.
      if (!has_script_clients(scenario)) failed->workloads.front().clients = 1;
      return entry.works;
    };
    const auto try_server = [&, tried = scenario](scenarios::ProgramSpec& candidate) mutable {
      record_variables(tried.subject(), candidate);
      tried.program = candidate;
      const Result<Entry> entry = of(tried, tried.cluster.nodes.high);
      if (!entry) return programs::Trial{entry.error()};
      return programs::Trial{outcome_of(*entry, tried.cluster.nodes.high), entry->inputs};
    };
    if (Status works = programs::settle_program(scenario, origin, try_server); !works) return works;
    failed.reset();
    programs::note_lacks_of_machine(program);
    for (std::int64_t nodes = scenario.cluster.nodes.low; nodes <= scenario.cluster.nodes.high;
         ++nodes) {
      const Result<Entry> entry = of(scenario, nodes);
      if (!entry) return entry.error();
      if (Status named = take_names(entry->server->file, scenario); !named) return named;
      if (Status works = outcome_of(*entry, nodes); !works) return works;
      if (Status fits = fit_script(scenario, entry->server->file); !fits) return fits;
      spare_hosts_with_commands(*entry->server, *program.server);
      describe_services(*entry->server, *program.server);
      program.server->knows_leader =
          system_.has_raft_settings || entry->server->file.knows_leader();
    }
    if (!scenario.has_crash_points() || is_preflight(scenario)) return {};
    RecordedServer& recording = recording_of(scenario);
    if (program.server->crash->is_drawn()) {
      recording.find_saved_case(*program.server->crash);
      return {};
    }
    const Status recorded = recording.record();
    if (recording.has_failed()) failed = as_preflight(scenario);
    return recorded;
  }

  Status fit_script(Scenario& scenario, const harness::ServerFile& file) const {
    if (!has_script_clients(scenario)) return {};
    std::vector<std::string>& levels = scenario.program->levels;
    levels.resize(1);
    Status fits = harness::fit_to_script(scenario, file, levels.front());
    std::erase(levels, "");
    return fits;
  }

  // The same short run for all scenarios of a server, so that they get the same fingerprint.
  Scenario preflight_of(const Scenario& given, std::int64_t nodes) const {
    Scenario plain{
        .name = scenarios::kPreflightName, .system = given.system, .options = given.options};
    plain.cluster.nodes = nodes;
    plain.clock = {0, 0};
    plain.program = given.program;
    plain.program->server->crash.reset();
    plain.program->server->shares_boot = false;
    const scenarios::WorkloadSpec& first = given.workloads.front();
    plain.workloads = {{.kind = first.kind,
                        .clients = has_script_clients(given) ? nodes : 0,
                        .keys = first.keys.low,
                        .timeout_ms = first.timeout_ms,
                        .read_ppm = first.read_ppm,
                        .cas_ppm = first.cas_ppm}};
    plain.options.erase(scenarios::kReadersOption);
    return plain;
  }

  void try_out(const Scenario& given, Entry& entry) const {
    const Scenario plain = preflight_of(given, given.cluster.nodes.low);
    ServerCluster cluster(system_, plain,
                          scenarios::sim_options({.system = &system_, .scenario = plain}),
                          entry.server);
    entry.works = cluster.run_preflight();
    if (entry.works) cluster.describe_commands(*entry.server);
    entry.inputs = cluster.inputs();
    entry.server->start_ranks = cluster.start_ranks();
  }

  const System system_;
  std::map<Name, Entry> known_;
  std::list<RecordedServer> recordings_;
};

// A swarm adds these by itself, but they need marks and hooks in the node.
void remove_idle_draws(Scenario& drawn) {
  drawn.reload = false;
  std::erase_if(drawn.faults, [](const Fault& fault) {
    return family_of(fault.kind) == scenarios::FaultFamily::kMoment &&
           fault.kind != FaultKind::kPreempt;
  });
}

}  // namespace

System with_servers(System store) {
  const auto preparations = std::make_shared<Preparations>(store);
  store.prepare_program = [preparations](Scenario& scenario, std::string_view origin) {
    const bool is_usual = !scenario.subject().is_foreign && !has_script_clients(scenario);
    return is_usual ? Status() : preparations->complete(scenario, origin);
  };
  store.make_cluster = [preparations, usual = store.make_cluster](
                           const System& self, const Scenario& scenario,
                           sim::Options options) -> std::unique_ptr<scenarios::SimCluster> {
    if (!scenario.subject().is_foreign) return usual(self, scenario, std::move(options));
    if (scenario.has_crash_points())
      return preparations->recording_of(scenario).make_cluster(self, scenario, std::move(options));
    const auto entry = preparations->of(scenario, scenario.cluster.nodes.low);
    PLUMB_ASSERT(entry.ok(), entry.error().detail);
    return std::make_unique<ServerCluster>(self, scenario, std::move(options), entry->server);
  };
  store.draw_crash = [preparations](const Scenario& scenario, std::uint64_t seed) {
    return preparations->recording_of(scenario).draw(seed);
  };
  store.keep_contract = [usual = store.keep_contract](Scenario& drawn) {
    if (drawn.subject().is_foreign) {
      remove_idle_draws(drawn);
    } else {
      usual(drawn);
    }
  };
  return store;
}

// The cluster makes the clients, because they need its script.
System script_system() {
  System system = harness::server_system({}, "");
  system.description = "an unchanged server with a script and a client of its own: sim --server";
  system.workloads.push_back({harness::kOwnWorkload, "", {}});
  for (scenarios::Workload& workload : system.workloads)
    workload.description = workload.name == scenarios::kCommandsWorkload ? "see test-commands.md"
                                                                         : "see any-server.md";
  return with_servers(std::move(system));
}

}  // namespace plumbline::servers
