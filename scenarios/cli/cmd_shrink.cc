// plumbline shrink: the smallest run that still fails in the same way, as a run file.

#include <algorithm>
#include <filesystem>

#include "reports/text.h"
#include "scenarios/campaign/processors.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/real_setup.h"
#include "scenarios/cli/real_shrink.h"
#include "scenarios/cli/shrunk_run.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/explain/neighbours.h"
#include "scenarios/explain/shrink.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

struct ShrinkArguments {
  std::string run;
  std::string seed;
  std::vector<std::string> scenarios;
  std::string out;
  unsigned jobs = scenarios::usable_processors();
  std::uint64_t time_budget = 300;
  std::string format = "text";
};

std::string size_text(const scenarios::ShrinkSize& size) {
  const std::string faults = reports::counted(size.faults, "fault");
  if (size.operations == 0) return "0 operations, " + faults;
  return reports::counted(size.operations, "operation") + " of " +
         reports::counted(size.clients, "client") + ", " + faults;
}

reports::Json size_json(const scenarios::ShrinkSize& size, const scenarios::Scenario& scenario) {
  return {{"operations", size.operations},
          {"clients", size.clients},
          {"faults", size.faults},
          {"decisions", size.decisions()},
          {"nodes", scenario.cluster.nodes.low},
          {"duration_ms", scenario.duration_ms}};
}

std::string cluster_size_text(const scenarios::Scenario& scenario) {
  return reports::counted(static_cast<std::uint64_t>(scenario.cluster.nodes.low), "node") +
         " for " + reports::seconds_text(milliseconds(scenario.duration_ms).ns);
}

// The seed gets a directory, as after `sim`.
Result<std::string> record_seed(const Program& program, const ShrinkArguments& arguments) {
  Result<scenarios::RunFile> file =
      draw_seed_argument(program, arguments.seed, arguments.scenarios);
  if (!file) return file.error();
  const scenarios::SeedJob job{.request = scenarios::request_of(program.systems, *file),
                               .out = "out",
                               .program = program.systems.program()};
  const scenarios::Recording recording = job.recording();
  if (const auto outcome = scenarios::record_run(recording); !outcome) return outcome.error();
  return recording.directory;
}

// A later retest compares its counts with these.
void count_neighbours(const Program& program, const ShrinkArguments& arguments,
                      const scenarios::RunFile& given, scenarios::RunFile& shrunk) {
  if (shrunk.neighbours && given.build == shrunk.build && given.identity == shrunk.identity) return;
  const std::uint64_t end = scenarios::monotonic_seconds() + arguments.time_budget / 4 + 2;
  shrunk.neighbours = scenarios::count_neighbours(
      program.systems, shrunk, {.jobs = arguments.jobs, .must_stop = [end] {
                                  return interrupted() || scenarios::monotonic_seconds() >= end;
                                }});
}

void print_end(const ShrinkArguments& arguments, const scenarios::Scenario& given,
               const scenarios::ShrinkEnd& end, const std::string& page) {
  const reports::Share failed{end.smallest.neighbours->failed.size(),
                              end.smallest.neighbours->runs};
  if (arguments.format == "json") {
    print_json({{"before", size_json(end.before, given)},
                {"after", size_json(end.after, end.smallest.scenario)},
                {"runs", end.trials},
                {"seconds", end.seconds},
                {"verdict", end.smallest.verdict},
                {"property", end.smallest.property},
                {"identity", end.smallest.identity},
                {"neighbours", {{"failed", failed.part}, {"runs", failed.whole}}},
                {"file", arguments.out},
                {"report", page},
                {"replay", end.smallest.replay}});
    return;
  }
  print_text("%s -> %s\n", cluster_size_text(given).c_str(),
             cluster_size_text(end.smallest.scenario).c_str());
  print_text("%s -> %s; %s left of %zu, %s, %llu s\n", size_text(end.before).c_str(),
             size_text(end.after).c_str(),
             reports::counted(end.after.decisions(), "decision").c_str(), end.before.decisions(),
             reports::counted(end.trials, "run").c_str(),
             static_cast<unsigned long long>(end.seconds));
  if (end.seconds >= arguments.time_budget)
    print_text("the time budget has ended the search; a larger --time-budget may remove more\n");
  if (failed.whole == 0) {
    print_text("no neighbouring run was tried, so a retest cannot prove a fix; shrink it again\n");
  } else {
    print_text("it fails in %lu of %lu neighbouring runs%s\n", failed.part, failed.whole,
               reports::proves_fix(failed, failed.whole)
                   ? ""
                   : ", too few for a retest to prove a fix; another seed may be better");
  }
  print_text("%s, %s\nreplay: %s\n", end.smallest.verdict.c_str(), end.smallest.property.c_str(),
             end.smallest.replay.c_str());
  if (page.empty()) return;
  if (const std::string places = preemptions_in(fs::path(page).parent_path()); !places.empty())
    print_text("it preempts %s\n", reports::plain(places).c_str());
  if (const auto race = reports::read_race(fs::path(page).parent_path()))
    print_text("%s", reports::race_text(*race, "the shrunk run").c_str());
  print_text("report: %s\n", page.c_str());
}

Exit run_shrink(const Program& program, ShrinkArguments arguments) {
  if (arguments.run.empty() == arguments.seed.empty())
    return fail_with(Exit::kUsage, "shrink needs either RUN or --seed");
  if (arguments.run.empty()) {
    const Result<std::string> recorded = record_seed(program, arguments);
    if (!recorded) complain(recorded.error().detail);
    if (!recorded) return recorded.error().code == Errc::kIo ? Exit::kInfrastructure : Exit::kUsage;
    arguments.run = *recorded;
  }
  const fs::path given(arguments.run);
  const fs::path folder = fs::is_directory(given) ? given : given.parent_path();
  // --out may name a folder of regressions, where only the one file belongs.
  const bool has_place = arguments.out.empty() || fs::exists(folder / "verdict.json");
  if (arguments.out.empty()) arguments.out = (folder / "shrunk.json").string();
  const std::string& out = arguments.out;
  if (RealSetup::is_saved_in(folder)) {
    return shrink_real_run(program, {folder.empty() ? "." : folder, out, arguments.time_budget,
                                     arguments.format == "json"});
  }
  Result<scenarios::RunFile> file = load_run_with_plant(program, arguments.run);
  if (!file) return fail_with(Exit::kUsage, file.error().detail);
  catch_interrupts();
  scenarios::Shrinker shrinker(
      program.systems, *file,
      {.jobs = arguments.jobs, .seconds_max = arguments.time_budget, .interrupted = interrupted});
  std::string shown;  // a step that only shortens the run leaves this text as it is
  scenarios::ShrinkEnd end =
      shrinker.shrink([&shown](std::uint64_t trials, const scenarios::ShrinkSize& size) {
        if (size_text(size) == shown) return;
        shown = size_text(size);
        print_note("after %s: %s\n", reports::counted(trials, "run").c_str(), shown.c_str());
      });
  const Exit exit = interrupted() ? Exit::kInterrupted : Exit::kPassed;
  if (interrupted() && end.trials == 1) return exit;
  if (!end.failed_at_all) {
    return fail_with(Exit::kNothingRan,
                     "this run passes with this build, so there is nothing to shrink");
  }
  count_neighbours(program, arguments, *file, end.smallest);
  end.smallest.replay = program.systems.program() + " replay " + reports::shell_word(out);
  if (const Status saved = scenarios::save_run(end.smallest, out); !saved)
    return fail_with(Exit::kInfrastructure, saved.error().message());
  const std::string page = has_place && !interrupted()
                               ? record_shrunk_run(program, end.smallest, folder / "shrunk")
                               : "";
  print_end(arguments, file->scenario, end, page);
  return exit;
}

}  // namespace

void add_shrink(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<ShrinkArguments>();
  CLI::App* command = app.add_subcommand(
      "shrink", "Remove the faults, operations, nodes and time that a failure does not need");
  command->add_option("RUN", arguments->run, "directory of a run, or its run.json");
  command->add_option("--seed", arguments->seed, "instead of RUN: a seed of the scenarios");
  command->add_option("--scenario", arguments->scenarios,
                      "with --seed: scenario files, or folders of them (default: " +
                          program.simulated_by_default() + ")");
  command->add_option("--out", arguments->out,
                      "file for the shrunk run (default: shrunk.json beside RUN)");
  command->add_option("--jobs", arguments->jobs, "number of runs at the same time")
      ->capture_default_str();
  command->add_option("--time-budget", arguments->time_budget, "stop after this number of seconds")
      ->capture_default_str();
  add_format_option(*command, arguments->format);
  command->callback([arguments, &program] { program.exit = run_shrink(program, *arguments); });
}

}  // namespace plumbline::cli
