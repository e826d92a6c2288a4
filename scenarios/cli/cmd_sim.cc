// plumbline sim: runs seeds, each in a process of its own, and writes what a person and a CI server
// read.

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/nearest.h"
#include "nodes/base/parse_number.h"
#include "nodes/trace/trace.h"
#include "reports/campaign/campaign_records.h"
#include "reports/text.h"
#include "scenarios/campaign/campaign.h"
#include "scenarios/campaign/plant_hunt.h"
#include "scenarios/campaign/processors.h"
#include "scenarios/campaign/shard.h"
#include "scenarios/campaign/suite_probes.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/current_results.h"
#include "scenarios/cli/fault_hints.h"
#include "scenarios/cli/function_coverage.h"
#include "scenarios/cli/occasion.h"
#include "scenarios/cli/other_programs.h"
#include "scenarios/cli/outdated_results.h"
#include "scenarios/cli/plant_switch.h"
#include "scenarios/cli/possible_faults.h"
#include "scenarios/cli/regressions.h"
#include "scenarios/cli/shared_options.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/suite_reports.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/run/preflight.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/seeds.h"
#include "scenarios/spec/subject.h"
#include "sim/linux/coverage/table.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;
using scenarios::Campaign;
using scenarios::CampaignOptions;
using scenarios::CampaignProgress;

// Few, because `sim` without arguments is the first command of a new user.
constexpr std::uint64_t kSeedsPerStore = 15;
constexpr std::uint64_t kCrashSecondsByDefault = 300;
constexpr std::uint64_t kRunSecondsByDefault = 10;
constexpr std::uint64_t kSeedsWithoutEnd = std::uint64_t{1} << 40;

struct SimArguments {
  std::vector<std::string> scenarios;
  std::optional<std::string> seeds;
  std::string seed;
  std::string seed_base = "1";
  std::string shard = "1/1";
  std::string determinism = "0";
  bool names_determinism = false;
  bool names_faults = false;
  std::string out = "out";
  std::string plant;
  unsigned jobs = scenarios::usable_processors();
  std::uint64_t time_budget = 0;
  std::uint64_t max_failures = 0;
  std::string search = "plain";
  std::string regressions;
  bool reuses_results = true;
  bool runs_all_cases = false;  // of crash points, in place of seeds
  bool checks_put_off = true;
  bool runs_for_a_time = false;  // in place of a number of seeds
  bool skips_coverage = false;
  ReportArguments report;
};

bool tests_all_stores(const Program& program, const SimArguments& arguments) {
  return arguments.scenarios.empty() && !program.store_suites.empty();
}

// Most plants can only be found in the suite that they name.
SimArguments with_suite_of_plant(const Program& program, SimArguments arguments) {
  if (arguments.plant.empty() || !tests_all_stores(program, arguments)) return arguments;
  for (const scenarios::PlantInfo& plant : scenarios::woven_plants()) {
    if (plant.id == arguments.plant) arguments.scenarios = {program.suites + "/" + plant.suite};
  }
  return arguments;
}

Result<scenarios::Shard> choose_shard(const std::string& text) {
  if (text != "auto") return parse_shard(text, "--shard ");
  const Result<FoundShard> found = find_shard([](const char* name) { return std::getenv(name); });
  if (!found) return found.error();
  print_note("shard %lu/%lu, from %s\n", found->shard.index, found->shard.count,
             found->variables.c_str());
  return found->shard;
}

// "20" or "20%".
std::optional<std::uint64_t> parse_percent(std::string_view text) {
  if (text.ends_with('%')) text.remove_suffix(1);
  const auto percent = parse_number<std::uint64_t>(text);
  return percent <= 100U ? percent : std::nullopt;
}

std::string base_of(const std::string& text) {
  if (text != "random") return text == "commit" ? current_commit() : text;
  std::ifstream random("/dev/urandom", std::ios::binary);
  std::uint64_t seed = 0;
  random.read(reinterpret_cast<char*>(&seed), sizeof(seed));
  return std::to_string(seed >> 1);
}

Status choose_seeds(const Program& program, const SimArguments& arguments,
                    CampaignOptions& options) {
  options.runs_all_cases = arguments.runs_all_cases;
  options.checks_put_off = arguments.checks_put_off;
  if (options.runs_all_cases) return {};
  if (!arguments.seed.empty()) {
    const Result<std::uint64_t> seed = scenarios::parse_seed(arguments.seed);
    if (!seed) return seed.error();
    options.first_seed = *seed;
    options.count = 1;
    return {};
  }
  const std::uint64_t by_default = tests_all_stores(program, arguments)
                                       ? kSeedsPerStore * program.store_suites.size()
                                       : scenarios::kStoreSubject.seeds;
  const Result<scenarios::SeedRange> range =
      scenarios::parse_seed_range(arguments.seeds.value_or(std::to_string(by_default)));
  if (!range) return range.error();
  const std::string first = base_of(arguments.seed_base);
  if (first.empty() && arguments.seed_base == "commit") {
    return Error{Errc::kInvalid,
                 "--seed-base commit: git finds no commit here; start in a checkout, or give a "
                 "number or random"};
  }
  const Result<std::uint64_t> base = scenarios::parse_seed(first);
  if (!base) return base.error();
  options.first_seed = range->first.value_or(*base);
  options.count = range->count;
  if (!arguments.runs_for_a_time) return {};
  if (arguments.time_budget == 0) {
    options.time_budget_seconds = kRunSecondsByDefault;
    options.seeds_min = options.count;
  }
  options.count = kSeedsWithoutEnd;
  options.ends_at_open_failure = arguments.max_failures == 0;
  return {};
}

bool is_test_command(const scenarios::Scenario& scenario) {
  return scenario.system == scenarios::kCommandSubject.system && !scenario.has_crash_points() &&
         !is_preflight(scenario);
}

std::vector<std::string> all_probes() {
  std::vector<std::string> names;
  for (const trace::Probe* probe : trace::Probe::all()) names.push_back(probe->name());
  return names;
}

Result<Regressions> choose_regressions(const Program& program, const SimArguments& arguments) {
  if (arguments.regressions.empty()) return Regressions{};
  return load_whole_regressions(program, arguments.regressions, arguments.out);
}

Status choose_scenarios(const Program& program, const std::vector<std::string>& paths,
                        CampaignOptions& options) {
  auto suite = load_suite(program, paths, "default", options.out);
  if (!suite) return suite.error();
  options.suite = std::move(*suite);
  for (const scenarios::Scenario& scenario : options.suite) {
    if (const Status good = check_simulated_faults(program.systems, scenario); !good) return good;
  }
  if (const auto unknown = scenarios::unknown_probe(options.suite)) {
    const std::string nearest = nearest_name(unknown->probe, all_probes());
    return Error{Errc::kInvalid, "scenario " + unknown->scenario + ": unknown probe " +
                                     unknown->probe +
                                     (nearest.empty() ? "" : "; did you mean " + nearest + "?")};
  }
  return {};
}

Status to_options(const Program& program, const SimArguments& arguments,
                  const std::vector<std::string>& paths, CampaignOptions& options) {
  options.systems = &program.systems;
  const auto shard = choose_shard(arguments.shard);
  if (!shard) return shard.error();
  options.shard = *shard;
  const std::optional<std::uint64_t> percent = parse_percent(arguments.determinism);
  if (!percent) {
    return Error{Errc::kInvalid, "--check-determinism " + arguments.determinism +
                                     ": write a percentage from 0 to 100"};
  }
  options.determinism_percent = *percent;
  if (const Status plant = switch_plant_on(arguments.plant); !plant) return plant;
  options.out = arguments.out;
  options.guided = arguments.search == "guided";
  options.plant = arguments.plant;
  options.time_budget_seconds = arguments.time_budget;
  options.failures_max = arguments.max_failures;
  options.pool.jobs = std::max(1U, arguments.jobs);
  if (const Status seeds = choose_seeds(program, arguments, options); !seeds) return seeds;
  if (const Status chosen = choose_scenarios(program, paths, options); !chosen) return chosen;
  options.needs_pass = arguments.seed.empty() && !options.guided && options.suite.size() == 1 &&
                       is_test_command(options.suite.front());
  if (arguments.names_determinism) return {};
  for (const scenarios::Scenario& one : options.suite)
    options.determinism_percent =
        std::max(options.determinism_percent, one.subject().repeated_percent);
  // The second run of a crash point would repeat the whole work too.
  if (options.has_crash_points()) options.determinism_percent = 0;
  return {};
}

void add_scenario(const scenarios::Scenario& scenario, const std::string& path,
                  const std::string& out, reports::CampaignRecord& record) {
  const std::string hash = scenarios::scenario_hash_text(scenario);
  std::string& known = record.scenario_hashes[scenario.name];
  const fs::path file = portable_path(path);
  std::error_code error;
  const bool is_elsewhere = file.is_absolute() || fs::equivalent(file.parent_path(), out, error);
  if (is_elsewhere || (!known.empty() && known != hash))
    record.local_scenarios.insert(scenario.name);
  known = hash;
  record.scenarios[scenario.name] = file;
  if (scenario.subject().is_foreign) record.programs[scenario.name] = scenarios::to_json(scenario);
}

void add_faults(const Program& program, const scenarios::Scenario& scenario,
                reports::CampaignRecord& record) {
  if (scenario.has_crash_points()) {
    record.fails_calls = scenario.on_hosts().crash->fails_calls;
    return;
  }
  for (const scenarios::FaultKind kind : simulated_kinds(program.systems, scenario))
    record.faults.insert(name_of(kind));
}

reports::CampaignRecord campaign_record(const Program& program, const SimArguments& arguments,
                                        const std::vector<std::string>& paths,
                                        const CampaignOptions& options) {
  reports::CampaignRecord record{.shard = options.shard.index,
                                 .shards = options.shard.count,
                                 .build = build_id_for(options.suite.front()),
                                 .program = program.systems.program(),
                                 .commit = current_commit(),
                                 .plant = options.plant,
                                 .date = current_date()};
  const std::vector<std::string> files = suite_paths(program, paths, "default");
  const std::uint64_t hash =
      scenarios::suite_hash(options.suite, hash_name(arguments.search + options.plant));
  for (std::size_t i = 0; i < options.suite.size(); ++i) {
    add_scenario(options.suite[i], i < files.size() ? files[i] : "", arguments.out, record);
    add_faults(program, options.suite[i], record);
  }
  for (const scenarios::SeedJob& job : options.regressions) {
    const scenarios::Scenario& scenario = job.request.scenario;
    record.scenario_hashes.emplace(scenario.name, scenarios::scenario_hash_text(scenario));
  }
  const std::string seeds =
      options.count == kSeedsWithoutEnd ? "seeds" : reports::counted(options.count, "seed");
  record.id = options.runs_all_cases
                  ? "the crash points"
                  : "the " + seeds + " from " + scenarios::seed_text(options.first_seed);
  record.id += " (suite " + hex16(hash).substr(0, 8) + ")";
  // A sample of all stores, or one seed of a suite, does not ask for each scenario.
  if (!tests_all_stores(program, arguments) && (options.runs_all_cases || options.count > 0) &&
      (arguments.seed.empty() || options.suite.size() == 1)) {
    for (const scenarios::Scenario& one : options.suite)
      record.demands[one.name] =
          arguments.names_faults ? demanded_faults(one) : std::vector<reports::NamedFault>();
  }
  const auto is_foreign = [](const scenarios::Scenario& one) { return one.subject().is_foreign; };
  if (std::ranges::all_of(options.suite, is_foreign)) {
    for (const scenarios::Scenario& one : options.suite) {
      for (const std::string& name : one.probes) record.probes.push_back({name, true});
    }
    return record;
  }
  std::set<std::string> required = scenarios::required_probes(options.suite);
  if (tests_all_stores(program, arguments)) {
    for (const scenarios::Scenario& one : options.suite) record.stores[one.name] = one.system;
    for (const scenarios::SeedJob& job : options.regressions) {
      record.stores[job.request.scenario.name] = "(regressions)";
    }
    // The probes that a scenario names need 1,000 seeds of its own suite, which gets far fewer
    // here.
    required = scenarios::required_probes({});
  }
  for (const std::string& name : all_probes())
    record.probes.push_back({name, required.contains(name)});
  return record;
}

// Adds the record to campaigns.jsonl, unless a repeated command has written it before.
Status note_campaign(const std::string& out, reports::CampaignRecord record) {
  const fs::path path = fs::path(out) / "campaigns.jsonl";
  record.time = reports::start_of(campaigns_in(out));
  if (record.time.empty()) record.time = current_time();
  const std::string line = reports::to_line(record);
  bool is_known = false;
  scenarios::LineFile file;
  const Status opened =
      file.open(path, [&](const std::string& known) { is_known = is_known || known == line; });
  return !opened || is_known ? opened : file.append(line);
}

// Adds a note about the seeds that did not run. Errors: kInvalid for a command that fails in every
// schedule, and those of Campaign::run().
Status run_campaign(CampaignOptions options, const TerminalOptions& terminal,
                    std::vector<std::string>& notes, reports::CampaignRecord& record) {
  const std::string out = options.out;
  const bool counts_points = options.has_crash_points();
  const bool has_no_count = options.count == kSeedsWithoutEnd;
  milliseconds_since_start();
  const scenarios::Scenario& first = options.suite.front();
  reports::Progress progress(
      progress_style(terminal),
      counts_points  ? options.systems->of(first).draw_crash(first, 0).points
      : has_no_count ? 0
                     : options.shard.share_of(options.count) + options.regressions.size(),
      counts_points ? "crash points" : "seeds");
  const auto done = [&](const CampaignProgress& p) {
    return counts_points ? p.points_done : p.done;
  };
  options.on_slow_seed = [&](const std::string& line) {
    if (progress_style(terminal) != reports::ProgressStyle::kNone)
      print_progress("%s%s\n", progress.clear().c_str(), line.c_str());
  };
  Campaign campaign(std::move(options));
  const auto elapsed = [] { return reports::Progress::Elapsed(milliseconds_since_start()); };
  const Status ran = campaign.run(interrupted, [&](const CampaignProgress& p) {
    print_progress("%s", progress.update(done(p), p.failures, elapsed()).c_str());
  });
  const CampaignProgress& end = campaign.progress();
  if (!end.constant_failure.empty()) {
    print_progress("%s", progress.clear().c_str());
    return Error{Errc::kInvalid, end.constant_failure};
  }
  if (ran) print_progress("%s", progress.finish(done(end), end.failures, elapsed()).c_str());
  if (counts_points) record.crash_points = {end.points_done, end.points};
  record.crash_points_begun = end.points_begun;
  record.disks_put_off = end.put_off;
  record.crash_groups = {end.groups_done, end.groups};
  for (const std::string& run : end.abandoned) {
    complain(run + " was still running, and has no verdict; repeat the command to run it again");
  }
  notes.insert(notes.end(), end.notes.begin(), end.notes.end());
  if (has_no_count) {
    notes.push_back("ran " + reports::counted(end.done - end.skipped, "schedule") +
                    "; for more, give --seeds" + (end.failures == 0 ? " or --time-budget" : ""));
  }
  if (end.skipped > 0) {
    notes.push_back("skipped " + reports::counted(end.skipped, "seed") + " with a result in " +
                    out + " for the same build and inputs; remove that folder to run all seeds");
  }
  if (end.entries_kept + end.entries_dropped > 0) {
    print_note("the corpus of another build or suite was replayed: %lu entries kept, %lu dropped\n",
               end.entries_kept, end.entries_dropped);
  }
  return ran;
}

// The summary and the status are those of the command's own program. The files and the ledger also
// have the results of other programs.
Exit report_campaign(SimArguments arguments, const reports::CampaignRecord& record,
                     const ReportContext& context) {
  ReportContext own = context;
  own.left_out = scenarios_of_other_programs(campaigns_in(arguments.out), record);
  if (own.left_out.empty()) return write_reports(arguments.out, arguments.report, own);
  own.notes.push_back(arguments.out + " also has results of other programs; the reports have all");
  const Exit exit = write_reports(arguments.out, arguments.report, own);
  ReportContext all = context;
  all.probes.reset();
  all.prints_summary = false;
  arguments.report.explain_seconds = 0;
  write_reports(arguments.out, arguments.report, all);
  return exit;
}

Exit run_sim(const Program& program, const SimArguments& arguments) {
  CampaignOptions options;
  const auto paths = named_or_all_stores(program, arguments.scenarios);
  auto regressions = choose_regressions(program, arguments);
  Status good = paths ? to_options(program, arguments, *paths, options) : Status(paths.error());
  if (good && !regressions) good = regressions.error();
  const Result<ReportContext> prepared =
      good ? prepare_reports(program, arguments.report) : good.error();
  if (!prepared) return fail_with(Exit::kUsage, prepared.error().detail);
  options.regressions = std::move(regressions->jobs);
  for (scenarios::SeedJob& job : options.regressions) job.plant = options.plant;
  for (const reports::Acceptance& line : prepared->acceptances)
    options.accepted.push_back(line.identity);
  reports::CampaignRecord record = campaign_record(program, arguments, *paths, options);
  catch_interrupts();
  auto notes = set_outdated_results_aside(
      arguments.out, record,
      arguments.reuses_results ? test_of_inputs(options) : no_result_is_current);
  if (notes && !arguments.reuses_results) notes->clear();
  Status ran = notes ? note_campaign(arguments.out, record) : Status(notes.error());
  const std::size_t earlier_bytes = bytes_of_results(arguments.out);
  if (ran) ran = run_campaign(options, arguments.report.terminal, *notes, record);
  if (ran) ran = save_functions(arguments.out, earlier_bytes);
  record.finished = !interrupted();
  if (ran) ran = note_campaign(arguments.out, record);
  if (!ran && ran.error().code == Errc::kInvalid)
    return fail_with(Exit::kUsage, ran.error().detail);
  if (!ran) return fail_with(Exit::kInfrastructure, ran.error().message());
  ReportContext context = *prepared;
  context.notes = *notes;
  context.notes.insert(context.notes.end(), regressions->notes.begin(), regressions->notes.end());
  for (const std::string& hint : hints_about_faults(program, options.suite, arguments.out))
    context.notes.push_back(hint);
  context.probes = record.probes;
  context.jobs = arguments.jobs;
  context.needs_all_shards = false;
  Exit exit = report_campaign(arguments, record, context);
  // The summary of a campaign in shards comes from their merge.
  if (record.shards == 1) exit = worst(exit, append_job_summary(arguments.out));
  const bool is_sample =
      tests_all_stores(program, arguments) && !arguments.seeds && arguments.seed.empty();
  if (is_sample && exit == Exit::kPassed && !interrupted() && arguments.report.format == "text") {
    print_text("To test more, add --seeds 1000, or name a suite such as %s/%s.\n",
               program.suites.c_str(), program.store_suites.back().back().c_str());
  }
  return interrupted() && exit != Exit::kViolation ? Exit::kInterrupted : exit;
}

// The scenarios become files, which reports can name and users can edit.
Exit run_made_suite(const Program& program, SimArguments arguments,
                    const Program::MakeSuite& make) {
  // Before the preflight, from whose snapshots the seeds may go on.
  if (program.add_subject_options && !arguments.skips_coverage) coverage::Table::create();
  const Result<Suite> suite = make(arguments.scenarios);
  if (!suite) return fail_with(Exit::kUsage, suite.error().detail);
  if (suite->empty()) return run_sim(program, with_suite_of_plant(program, arguments));
  std::error_code ignored;
  fs::create_directories(arguments.out, ignored);
  // This file hides the folder from programs, and the preflight must see the same as the seeds.
  std::ofstream(fs::path(arguments.out) / "campaigns.jsonl", std::ios::app).close();
  arguments.scenarios.clear();
  const std::vector<reports::CampaignRecord> earlier = campaigns_in(arguments.out);
  for (scenarios::Scenario scenario : *suite) {
    scenario.name = name_among_programs(earlier, scenario);
    const fs::path file = fs::path(arguments.out) / (scenario.name + ".json");
    if (const Status written = replace_file(file, scenarios::to_json(scenario)); !written)
      return fail_with(Exit::kInfrastructure, written.error().detail);
    arguments.scenarios.push_back(file);
  }
  arguments.runs_for_a_time =
      !arguments.seeds && arguments.search != "guided" && is_test_command(suite->front());
  if (!arguments.seeds) arguments.seeds = std::to_string(suite->front().subject().seeds);
  return run_sim(program, arguments);
}

void add_choice_of_seeds(CLI::App* command, SimArguments* arguments,
                         const std::string& default_seeds) {
  command
      ->add_option_function<std::string>(
          all_names_of("--seeds"),
          [arguments](const std::string& text) { arguments->seeds = text; },
          "number of seeds, or a range A..B that includes both")
      ->default_str(default_seeds);
  command->add_option("--seed", arguments->seed,
                      "run only this seed: decimal, 0x and hexadecimal, or a commit hash");
  command
      ->add_option("--seed-base", arguments->seed_base,
                   "first seed when --seeds is a number: a seed, random or commit")
      ->capture_default_str();
}

// Also of `crash`.
void add_limits_of_campaign(CLI::App* command, SimArguments* arguments) {
  command->add_option("--jobs", arguments->jobs, "number of seeds that run at the same time")
      ->capture_default_str();
  command
      ->add_option("--shard", arguments->shard,
                   "run part I of N: I/N, or auto for what Slurm, Kubernetes, GNU parallel, "
                   "GitLab, Buildkite or PLUMBLINE_SHARD says")
      ->capture_default_str();
  command->add_option("--time-budget", arguments->time_budget,
                      "start no more seeds after this number of seconds");
  command->add_option("--max-failures", arguments->max_failures,
                      "stop after this number of failures");
  command
      ->add_option("--out", arguments->out,
                   "output directory; the same command continues an interrupted campaign")
      ->capture_default_str();
  add_progress_option(*command, arguments->report.terminal.progress);
}

void add_campaign_options(CLI::App* command, const Program& program, SimArguments* arguments,
                          const std::string& default_seeds) {
  add_choice_of_seeds(command, arguments, default_seeds);
  add_limits_of_campaign(command, arguments);
  command->add_option(
      "--check-determinism", arguments->determinism,
      "percentage of seeds that also run in a second process, whose trace must be the same");
  if (program.systems.first().program) {
    command->add_option("--plant", arguments->plant,
                        "switch on this injected bug (needs the plants build)");
  }
  if (program.add_subject_options) {
    command->add_flag("--no-coverage", arguments->skips_coverage,
                      "do not list the functions that never ran, and set no breakpoints for that");
  }
  command
      ->add_option("--search", arguments->search,
                   "plain, or guided: also continue runs from where they showed something new")
      ->check(CLI::IsMember({"plain", "guided"}));
  command->add_option(
      "--regressions", arguments->regressions,
      "folder of saved failures; each runs before the seeds, with its whole run and "
      "ten neighbours");
  add_report_options(*command, arguments->report);
}

}  // namespace

void make_front_of_sim(CLI::App& command, Program& program,
                       const std::function<Program::MakeSuite(CLI::App&)>& add_options) {
  auto arguments = std::make_shared<SimArguments>();
  arguments->seeds = "1";
  arguments->max_failures = 1;
  arguments->reuses_results = false;
  arguments->out = "out/WORKLOAD";
  command.add_option("ARGUMENT", arguments->scenarios, "for the node");
  add_campaign_options(&command, program, arguments.get(), *arguments->seeds);
  command.callback([arguments, &command, make = add_options(command), &program] {
    arguments->names_determinism = command.count("--check-determinism") > 0;
    arguments->names_faults = command.count("--faults") > 0;
    // Otherwise the results of other workloads would count for the exit status.
    if (CLI::Option* const out = command.get_option("--out"); out->count() == 0)
      out->add_result("out/" +
                      workload_for_nodes(command.get_option("--workload")->as<std::string>()))
          ->run_callback();
    program.exit = run_made_suite(program, *arguments, make);
  });
}

void make_front_of_crash(CLI::App& command, Program& program, const Program::MakeSuite& make) {
  auto arguments = std::make_shared<SimArguments>();
  arguments->runs_all_cases = true;
  arguments->skips_coverage = true;
  arguments->time_budget = kCrashSecondsByDefault;
  arguments->out = "out/crash";
  add_limits_of_campaign(&command, arguments.get());
  command.get_option("--jobs")->description("number of disks that are checked at the same time");
  command.get_option("--max-failures")->description("stop after this number of distinct failures");
  command.get_option("--time-budget")
      ->description(
          "check no more disks after this number of seconds; 0: no limit. If given, the "
          "disks that a failure explains are checked too, after all others")
      ->capture_default_str();
  add_report_options(command, arguments->report);
  // A crash point needs no shrinking, and has no clients that wait.
  for (const char* const idle : {"--explain", "--waits"})
    command.remove_option(command.get_option(idle));
  command.callback([arguments, make, &command, &program] {
    // With an accepted failure the command may pass, and a pass needs all disks.
    arguments->checks_put_off =
        command.count("--time-budget") > 0 || !arguments->report.accept.empty();
    program.exit = run_made_suite(program, *arguments, make);
  });
}

void add_sim(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<SimArguments>();
  CLI::App* command = app.add_subcommand(
      "sim", "Simulate a cluster for each seed, with faults, and check the results");
  command->add_option("SCENARIO", arguments->scenarios,
                      std::string("scenario files, or folders of them") +
                          (program.add_subject_options ? ", or a Compose file" : "") +
                          " (default: " + program.simulated_by_default() + ")");
  std::string default_seeds = std::to_string(scenarios::kStoreSubject.seeds);
  if (!program.store_suites.empty())
    default_seeds += "; without SCENARIO " + std::to_string(kSeedsPerStore) + " for each store";
  if (program.add_subject_options) {
    default_seeds += "; with --bin or --server " + std::to_string(scenarios::kScriptSubject.seeds) +
                     "; with --run all that fit into " + std::to_string(kRunSecondsByDefault) +
                     " s";
  }
  add_campaign_options(command, program, arguments.get(), default_seeds);
  Program::MakeSuite make = [](const auto&) { return Suite(); };
  if (program.add_subject_options) make = program.add_subject_options(*command, program);
  command->callback([arguments, command, make, &program] {
    arguments->names_determinism = command->count("--check-determinism") > 0;
    arguments->names_faults = program.add_subject_options && command->count("--faults") > 0;
    program.exit = run_made_suite(program, *arguments, make);
  });
}

}  // namespace plumbline::cli
