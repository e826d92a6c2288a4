// plumbline real: the scenarios that the simulator runs, on processes of this machine.

#include <sys/random.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <set>

#include "nodes/world/address.h"
#include "reports/campaign/sufficiency.h"
#include "reports/campaign/suite_formats.h"
#include "reports/terminal.h"
#include "reports/text.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/possible_faults.h"
#include "scenarios/cli/real_setup.h"
#include "scenarios/cli/real_text.h"
#include "scenarios/cli/server_scenario.h"
#include "scenarios/cli/shared_options.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/suite_reports.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/processes/real_run.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/seeds.h"
#include "scenarios/subjects/script/own_check.h"
#include "scenarios/subjects/script/own_workload.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;
using scenarios::FaultKind;
using scenarios::RunRequest;
using scenarios::RunResult;
using scenarios::RunVerdict;
using scenarios::Scenario;

struct RealArguments {
  std::vector<std::string> scenarios;
  std::string seed;
  std::string seeds;
  ServerRun server_run;
  std::int64_t duration = 0;
  std::string out = "out/real";
  RealSetup setup;
  std::vector<std::string> target;
  bool no_faults = false;
  bool skip_impossible = false;
  std::string plant;
  std::string format = "text";
  bool keep_data = false;
  bool keep_running = false;
  bool trace = false;
  TerminalOptions terminal;
  std::optional<scenarios::RunFile> simulated;  // the run that SCENARIO names
};

// What a run does about kinds of faults that processes cannot have.
struct FaultDemands {
  std::set<FaultKind> skipped;   // named by the scenario, and left out
  std::set<FaultKind> required;  // the run does not pass if one of them proves impossible
  RealSetup setup;
};
using RealRequests = std::vector<std::pair<RunRequest, FaultDemands>>;

void apply_demands(const FaultDemands& demands, RunResult& result) {
  std::vector<FaultKind>& impossible = result.faults_impossible;
  const auto is_required = [&](FaultKind kind) { return demands.required.contains(kind); };
  const bool found_nothing = result.verdict == RunVerdict::kPass || result.property == "vacuous";
  if (found_nothing && std::ranges::any_of(impossible, is_required)) {
    result.verdict = RunVerdict::kIndeterminate;
    result.property = "vacuous";
    result.sentence = "this cluster cannot make " + scenarios::names_of(impossible);
    const auto is_of_clock = [](FaultKind kind) {
      return family_of(kind) == scenarios::FaultFamily::kClock;
    };
    if (std::ranges::any_of(impossible, is_of_clock))
      result.sentence += "; its servers do not read their clocks through a shared libc";
  }
  impossible.insert(impossible.end(), demands.skipped.begin(), demands.skipped.end());
}

Result<std::uint64_t> seed_of(const RealArguments& arguments) {
  if (!arguments.seed.empty()) return scenarios::parse_seed(arguments.seed);
  if (arguments.simulated) return arguments.simulated->seed;
  std::uint32_t drawn = 0;
  if (::getrandom(&drawn, sizeof drawn, 0) != sizeof drawn)
    return Error{Errc::kIo, "cannot draw a random seed; choose one with --seed"};
  return std::uint64_t{drawn};
}

Result<scenarios::SeedRange> seeds_of(const RealArguments& arguments) {
  auto seeds = scenarios::parse_seed_range(arguments.seeds.empty() ? "1" : arguments.seeds);
  if (!seeds) return seeds;
  if (seeds->first && !arguments.seed.empty())
    return Error{Errc::kInvalid, "--seeds is a range, so leave out --seed"};
  const Result<std::uint64_t> first = seed_of(arguments);
  if (!first) return first.error();
  return scenarios::SeedRange{seeds->first.value_or(*first), seeds->count};
}

Result<std::vector<Address>> targets_of(const RealArguments& arguments) {
  std::vector<Address> targets;
  for (const std::string& text : arguments.target) {
    Result<Address> address = parse_address(text);
    // The client of a script may know the port.
    if (arguments.setup.server_file && !text.empty() && text.find(':') == std::string::npos)
      address = Address{text, 0};
    if (!address) return Error{Errc::kInvalid, "--target: " + address.error().detail};
    targets.push_back(std::move(*address));
  }
  return targets;
}

// A longer run has as many more operations, a shorter one is cut by time alone. Faults take at
// least two thirds of it. The limit for recovery stays, because a shorter one raises false alarms.
Status stretch(Scenario& scenario, std::int64_t seconds) {
  if (seconds == 0) return {};
  const std::int64_t before = scenario.duration_ms;
  const std::int64_t asked = seconds * 1000;
  scenario.duration_ms = asked;
  if (scenario.mode == scenarios::Mode::kLiveness)
    scenario.duration_ms += std::max<std::int64_t>(0, scenario.quiet_ms - asked / 3);
  for (scenarios::WorkloadSpec& workload : scenario.workloads) {
    if (asked <= before) continue;
    workload.operations.low = workload.operations.low * asked / before;
    workload.operations.high = workload.operations.high * asked / before;
  }
  const std::string problem = scenarios::problem_of(scenario);
  if (problem.empty()) return {};
  return Error{Errc::kInvalid,
               "--time " + std::to_string(seconds) + ": " + scenario.name + ": " + problem};
}

// An interrupted run counts only if it has already failed.
bool has_result(const RunResult& result) {
  return !interrupted() || result.verdict != RunVerdict::kIndeterminate;
}

// One scenario, from drawing it to its files.
class RealJob {
 public:
  RealJob(const Program& program, const RealArguments& arguments, std::vector<Address> targets,
          RunRequest request)
      : program_(program),
        arguments_(arguments),
        targets_(std::move(targets)),
        request_(std::move(request)),
        setup_(arguments.setup),
        system_(*request_.system) {
    run_ = "runs/" + scenarios::run_name(request_);
    directory_ = fs::path(arguments_.out) / run_;
  }

  // Appends its line of results.jsonl to `results`. The status is only about what has no line.
  Exit run(const FaultDemands& demands, std::string& results);

 private:
  harness::ProcessClusterOptions cluster_options();
  Status clear_directory() const;
  void remove_data() const;
  Status save(const RunResult& result) const;
  void print(const RunResult& result, const harness::RealRun& run) const;
  scenarios::ResultLine line_of(const RunResult& result) const {
    return {request_, result, arguments_.plant, run_, replay(result)};
  }
  std::string replay(const RunResult& result) const {
    const bool is_own = result.property == harness::kOwnCheckProperty ||
                        request_.scenario.workloads.front().kind == harness::kOwnWorkload;
    return is_own && setup_.server_file
               ? setup_.own_check_command(request_.scenario, request_.seed, directory_)
               : reports::check_command(program_.systems.program(),
                                        (directory_ / "history.jsonl").string(),
                                        result.checked.options);
  }

  const Program& program_;
  const RealArguments& arguments_;
  std::vector<Address> targets_;
  RunRequest request_;
  RealSetup setup_;
  scenarios::System system_;
  std::string run_;
  fs::path directory_;
};

harness::ProcessClusterOptions RealJob::cluster_options() {
  harness::ProcessClusterOptions options = setup_.cluster_options(system_, directory_);
  options.plant = arguments_.plant;
  options.trace = arguments_.trace;
  options.seed = request_.seed;
  options.targets = targets_;
  options.keeps_data = arguments_.keep_data;
  return options;
}

// What an earlier run of the same seed left there: only what such a run writes.
Status RealJob::clear_directory() const {
  std::error_code failed;
  fs::remove_all(directory_ / "nodes", failed);
  if (failed)
    return Error{Errc::kIo, "cannot clear " + directory_.string() + ": " + failed.message()};
  return {};
}

Status RealJob::save(const RunResult& result) const {
  scenarios::RunFile file = scenarios::run_file(request_, arguments_.plant);
  file.replay = replay(result);
  const Status written = scenarios::write_run_directory(directory_.string(), file, result, nullptr);
  if (!written) return written;
  if (const Status saved = setup_.save(directory_); !saved) return saved;
  std::ofstream results(fs::path(arguments_.out) / "results.jsonl", std::ios::app);
  if (has_result(result)) results << scenarios::to_json(line_of(result)) << std::endl;
  if (!results) return Error{Errc::kIo, "cannot write " + arguments_.out + "/results.jsonl"};
  remove_data();
  return {};
}

// The files of a server may have its secrets.
void RealJob::remove_data() const {
  if (arguments_.keep_data) return;
  std::error_code ignored;
  for (const fs::directory_entry& entry : fs::directory_iterator(directory_ / "nodes", ignored)) {
    if (entry.is_directory()) fs::remove_all(entry.path(), ignored);
  }
}

void RealJob::print(const RunResult& result, const harness::RealRun& run) const {
  if (arguments_.format == "json") {
    print_json_text(scenarios::to_json(line_of(result)) + "\n");
    return;
  }
  print_text("%s\n", real_tables(result, run.leader_changes(), run.time_of_faults(),
                                 arguments_.server_run.rate.value_or(0))
                         .c_str());
  for (const std::string& caution : result.cautions) print_text("note: %s\n", caution.c_str());
  const std::string idle = settings_without_effect(request_.scenario, setup_);
  if (!idle.empty()) print_text("note: only the simulator obeys %s\n", idle.c_str());
  print_text("run: %s\n", directory_.c_str());
  const bool good = result.verdict == RunVerdict::kPass;
  if (!good) print_text("check again: %s\n", replay(result).c_str());
  const std::string page = write_run_page(directory_.string());
  if (!page.empty()) print_text("report: %s\n", page.c_str());
  print_text("%s\n", real_verdict(result).c_str());
}

Exit RealJob::run(const FaultDemands& demands, std::string& results) {
  setup_ = demands.setup;
  const Scenario& scenario = request_.scenario;
  if (arguments_.format != "json") {
    const std::string nodes =
        reports::counted(scenario.cluster.nodes.low, setup_.on_hosts ? "host" : "process");
    const std::string where = targets_.empty() ? nodes : "against " + arguments_.target.front();
    const std::int64_t seconds = arguments_.duration != 0
                                     ? arguments_.duration
                                     : scenarios::faults_end(scenario).ns / 1'000'000'000;
    print_text("%s, seed %s: %s for %lld s\n\n", scenario.name.c_str(),
               scenarios::seed_text(request_.seed).c_str(), where.c_str(),
               static_cast<long long>(seconds));
    std::fflush(stdout);
  }
  if (const Status cleared = clear_directory(); !cleared)
    return fail_with(Exit::kInfrastructure, cleared.error().detail);
  const bool plain = progress_style(arguments_.terminal) == reports::ProgressStyle::kPlain;
  const bool silent = progress_style(arguments_.terminal) == reports::ProgressStyle::kNone;
  harness::RealRun run(scenario, cluster_options());
  const Status ran = run.run(interrupted, [&](const harness::RealProgress& progress) {
    const std::int64_t now = progress.now.ns / 1'000'000'000;
    if (silent || (plain && now % 10 != 0)) return;
    print_progress("%s%lld s, %llu operations, %llu faults%s%s%s", plain ? "" : "\r\033[K",
                   static_cast<long long>(now),
                   static_cast<unsigned long long>(progress.operations),
                   static_cast<unsigned long long>(progress.faults),
                   *progress.phase == 0 ? "" : "; ", progress.phase, plain ? "\n" : "");
  });
  if (!plain && !silent) print_progress("\r\033[K");
  if (!ran) {
    if (!setup_.launch.empty()) remove_data();
    complain(ran.error().detail);
    if (interrupted()) return Exit::kInterrupted;
    return ran.error().code == Errc::kIo ? Exit::kInfrastructure : Exit::kUsage;
  }
  RunResult result = run.judge();
  apply_demands(demands, result);
  if (has_result(result)) results += scenarios::to_json(line_of(result)) + "\n";
  if (const Status saved = save(result); !saved)
    return fail_with(Exit::kInfrastructure, saved.error().message());
  print(result, run);
  if (arguments_.keep_running && !scenarios::kind_of_failure(result).empty() && !interrupted()) {
    std::fflush(stdout);
    print_note("\nThe cluster stays up until you press Ctrl-C. To enter a host:\n%s",
               run.describe_hosts().c_str());
    while (!interrupted()) ::usleep(50'000);
  }
  return Exit::kPassed;
}

Status check_setup(RealSetup& setup, const scenarios::System& system, const Scenario& scenario) {
  if (scenario.subject().is_foreign)
    return Error{Errc::kInvalid, scenario.name + " has a program, which only sim can run"};
  if (!setup.launch.empty() && !system.speaks_etcd) {
    return Error{Errc::kInvalid, "--launch starts servers of etcd's API, but " + scenario.name +
                                     " is no scenario of the system mvcc; others need --server"};
  }
  return setup.server_file ? fit_to_server(scenario, setup) : Status();
}

Result<std::vector<Scenario>> scenarios_of(const Program& program, const RealArguments& arguments,
                                           std::uint64_t seed) {
  if (arguments.simulated) {
    Scenario scenario = arguments.simulated->scenario;
    const Status known = program.systems.complete(scenario, arguments.scenarios.front());
    if (!known) return known.error();
    return std::vector{scenario};
  }
  if (const auto& file = arguments.setup.server_file; file && arguments.scenarios.empty()) {
    const Result<Scenario> drawn = arguments.server_run.draw(*file, arguments.duration, seed);
    if (!drawn) return drawn.error();
    return std::vector{*drawn};
  }
  return load_suite(program, arguments.scenarios, "smoke");
}

Result<RealRequests> requests_of(const Program& program, const RealArguments& arguments,
                                 std::uint64_t seed) {
  auto suite = scenarios_of(program, arguments, seed);
  if (!suite) return suite.error();
  const bool is_from_options = arguments.scenarios.empty() && arguments.setup.server_file;
  // The built-in scenario of an own system also serves `sim`, which has more kinds of faults.
  const bool is_built_in =
      arguments.scenarios.empty() && program.suites.empty() && !is_from_options;
  const bool may_skip = arguments.skip_impossible || is_built_in;
  RealRequests requests;
  for (Scenario& scenario : *suite) {
    if (arguments.no_faults) {
      scenario.swarm.reset();
      scenario.faults.clear();
    }
    if (!arguments.target.empty() && (scenario.swarm || !scenario.faults.empty())) {
      return Error{Errc::kInvalid,
                   scenario.name +
                       " has faults, which are refused for the servers of --target;"
                       " pass --no-faults, or " +
                       (arguments.setup.server_file ? "let the script start the servers"
                                                    : "start the servers with --launch")};
    }
    if (arguments.setup.server_file && !arguments.target.empty())
      scenario.cluster.nodes = std::ssize(arguments.target);
    const Status good = is_from_options ? Status() : stretch(scenario, arguments.duration);
    if (!good) return good.error();
    const scenarios::System& system = program.systems.of(scenario);
    RealSetup setup = arguments.setup;
    if (const Status fits = check_setup(setup, system, scenario); !fits) return fits.error();
    setup.on_hosts = setup.on_hosts || (!is_built_in && chooses_hosts(scenario));
    const std::set<FaultKind> required = may_skip ? std::set<FaultKind>() : named_kinds(scenario);
    const auto skipped = fit_faults_to_processes(system, scenario, may_skip, setup);
    if (!skipped) return skipped.error();
    const std::string problem = is_from_options ? scenarios::problem_of(scenario) : "";
    if (!problem.empty())
      return Error{Errc::kInvalid, "the options give no valid scenario: " + problem};
    scenario.name = setup.name_among_servers(arguments.out, scenario.name);
    requests.emplace_back(scenarios::draw_request(program.systems, scenario, seed),
                          FaultDemands{*skipped, required, setup});
  }
  return requests;
}

// Appends the lines of results.jsonl to `results`.
Exit run_real_seed(const Program& program, const RealArguments& arguments, std::uint64_t seed,
                   std::string& results) {
  const auto requests = requests_of(program, arguments, seed);
  if (!requests) return fail_with(Exit::kUsage, requests.error().detail);
  const auto targets = targets_of(arguments);
  if (!targets) return fail_with(Exit::kUsage, targets.error().detail);
  if (!targets->empty() && !arguments.setup.server_file &&
      (requests->size() > 1 || !arguments.seeds.empty()))
    return fail_with(
        Exit::kUsage,
        "--target takes one scenario and one seed, because each expects an empty store");
  Exit exit = Exit::kPassed;
  for (const auto& [request, demands] : *requests) {
    if (!results.empty() && arguments.format != "json") print_text("\n");
    exit = worst(exit, RealJob(program, arguments, *targets, request).run(demands, results));
    if (interrupted() || exit == Exit::kUsage) break;
  }
  return exit;
}

Exit run_real(const Program& own, RealArguments arguments) {
  if (arguments.scenarios.size() == 1)
    arguments.simulated = arguments.setup.adopt_simulated_run(arguments.scenarios.front());
  arguments.setup.has_targets = !arguments.target.empty();
  const Result<scenarios::Systems> systems = arguments.setup.open(own.systems);
  if (!systems) return fail_with(Exit::kUsage, systems.error().detail);
  if (const auto& file = arguments.setup.server_file)
    arguments.server_run.complete(*file, arguments.target.size());
  const Program program{*systems, arguments.setup.server_file ? "" : own.suites, own.exit, {}};
  const Result<scenarios::SeedRange> seeds = seeds_of(arguments);
  if (!seeds) return fail_with(Exit::kUsage, seeds.error().detail);
  catch_interrupts();
  Exit exit = Exit::kPassed;
  std::string results;
  for (std::uint64_t i = 0; i < seeds->count && !interrupted(); ++i) {
    const Exit own_exit = run_real_seed(program, arguments, *seeds->first + i, results);
    exit = worst(exit, own_exit);
    if (own_exit == Exit::kUsage) break;
  }
  if (results.empty()) return interrupted() ? Exit::kInterrupted : exit;
  const reports::SuiteSummary summary = reports::summarize(results);
  const Status written = write_suite_reports(arguments.out, summary);
  if (seeds->count > 1 && arguments.format != "json") {
    print_text("\n%s\nreport: %s\n", reports::suite_table(summary, {}).c_str(),
               (fs::path(arguments.out) / "suite.html").c_str());
  } else if (arguments.format != "json") {
    for (const reports::Gap& gap : reports::gaps_of(summary)) {
      // The verdict of the run has said that.
      if (gap.kind != reports::Gap::Kind::kIndeterminateSeeds)
        print_text("too little was tested: %s\n", gap.text.c_str());
    }
  }
  if (!written) complain(written.error().detail);
  exit = worst(worst(exit, exit_of(summary)), written ? Exit::kPassed : Exit::kInfrastructure);
  return interrupted() && exit != Exit::kViolation ? Exit::kInterrupted : exit;
}

void add_server_options(CLI::App& command, RealSetup& setup) {
  command
      .add_option("--server", setup.server,
                  "script with the functions start, ready and client of any server; needs root, "
                  "except with --target")
      ->excludes("--launch", "--plumbd", "--plant", "--trace");
  add_promise_options(command, setup.level, setup.may_lose_writes);
  command
      .add_option("--upgrade-from", setup.upgrade_from,
                  "folder with the plumbd of an earlier release; the nodes begin with it, and "
                  "are upgraded one at a time")
      ->excludes("--server", "--launch", "--target", "--plant");
}

}  // namespace

void add_real(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<RealArguments>();
  CLI::App* command = app.add_subcommand(
      "real", "Run scenarios with real processes on this machine, and check the results");
  command->add_option("SCENARIO", arguments->scenarios,
                      "scenario files, folders of them, or a run of sim --server (default: " +
                          program.by_default("smoke") + ")");
  command->add_option("--seed", arguments->seed,
                      "seed from which faults and operations are drawn (default: random)");
  command->add_option(all_names_of("--seeds"), arguments->seeds,
                      "number of runs from that seed on, or a range A..B, with one report for all");
  command
      ->add_option(all_names_of("--time"), arguments->duration,
                   "length of each run in seconds (default: from the scenario); recovery may take "
                   "longer, up to the scenario's quiet_ms")
      ->check(CLI::Range(1, 86'400));
  command->add_option("--out", arguments->out, "output directory")->capture_default_str();
  if (program.systems.first().program) {
    command->add_option("--plumbd", arguments->setup.plumbd,
                        "path of the program plumbd (default: beside this program)");
    command
        ->add_option("--target", arguments->target,
                     "HOST:PORT,... of an empty store, or with --server of any servers, that run "
                     "already: starts no server and refuses faults")
        ->delimiter(',');
    command->add_option(
        "--plant", arguments->plant,
        "switch on this injected bug in the nodes (needs the plants build of plumbd)");
    command->add_flag("--trace", arguments->trace, "write the trace of each node to its log");
    command
        ->add_option("--launch", arguments->setup.launch,
                     "shell command that starts one server of etcd's API, with {name}, {data}, "
                     "{client_url}, {listen_peer_url}, {advertise_peer_url} and {initial_cluster}")
        ->excludes("--target", "--plumbd", "--plant", "--trace");
    add_server_options(*command, arguments->setup);
    arguments->server_run.add_options(*command);
  }
  command->add_flag("--no-faults", arguments->no_faults, "leave out the faults of the scenarios");
  command->add_flag("--skip-impossible-faults", arguments->skip_impossible,
                    "leave out the faults that processes cannot have, such as disk-slow");
  add_format_option(*command, arguments->format);
  command->add_flag("--keep-data", arguments->keep_data, "keep the data directories of the nodes");
  if (program.systems.first().program) {
    command
        ->add_flag("--keep-running", arguments->keep_running,
                   "after a failure, leave the hosts up until Ctrl-C")
        ->needs("--server")
        ->excludes("--keep-data", "--target");
  }
  add_progress_option(*command, arguments->terminal.progress);
  command->callback([arguments, &program] { program.exit = run_real(program, *arguments); });
}

}  // namespace plumbline::cli
