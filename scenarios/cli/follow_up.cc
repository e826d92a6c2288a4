#include "scenarios/cli/follow_up.h"

#include <algorithm>
#include <filesystem>
#include <iterator>

#include "reports/run/stacks.h"
#include "reports/run/why.h"
#include "reports/text.h"
#include "scenarios/cli/shrunk_run.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/explain/chain_of_causes.h"
#include "scenarios/explain/neighbours.h"
#include "scenarios/explain/shrink.h"
#include "scenarios/run/checkout.h"
#include "scenarios/spec/scenario_file.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;
using reports::Cluster;
using scenarios::monotonic_seconds;
using scenarios::RunFile;

constexpr std::uint64_t kChainSecondsMin = 20;

// Empty if the first seed has left no run.
fs::path folder_of(const std::string& out, const Cluster& cluster) {
  const bool has_run = is_failure(cluster.verdict) && reports::is_run_folder(cluster.first().run);
  return has_run ? fs::path(out) / cluster.first().run : fs::path();
}

// An explanation of an earlier build may lie in the same folder.
bool is_explained(const fs::path& folder) {
  const auto build_in = [](const fs::path& file) {
    return reports::text_in(reports::parsed(reports::file_content(file).value_or("")), "build");
  };
  std::error_code error;
  return fs::exists(folder / "shrunk/why.json", error) &&
         build_in(folder / "shrunk/run.json") == build_in(folder / "run.json");
}

bool can_prove_fix(const std::string& saved_run) {
  const Result<RunFile> run = scenarios::parse_run(saved_run, "");
  return run && run->neighbours &&
         reports::proves_fix({run->neighbours->failed.size(), run->neighbours->runs},
                             run->neighbours->runs);
}

// A fix may have been in the command line or in a variable, so the campaign's program takes the
// place of the saved one. The saved path and runtimes stay, as far as they lead to the same files.
void adopt_program(const FollowUp& campaign, scenarios::Scenario& saved) {
  if (!saved.program) return;
  scenarios::ProgramSpec& program = *saved.program;
  program.follows_shell = true;
  if (!campaign.programs.contains(saved.name)) return;
  const auto scenario = scenarios::parse_scenario(campaign.programs.at(saved.name), "");
  if (!scenario || !scenario->program || scenario->subject().has_hosts != saved.subject().has_hosts)
    return;
  const scenarios::ProgramSpec now =
      scenarios::in_folder(*scenario->program, scenario->program->folder);
  if (program.shown_as.empty()) program.shown_as = program.folder;
  program.folder = now.folder;
  program.files = now.files;
  program.command = now.command;
  program.lockstep = now.lockstep;
  const auto is_named = [](const std::string& one) {
    return !inputs::locates_runtime(inputs::name_of_variable(one));
  };
  std::erase_if(program.variables, is_named);
  std::ranges::copy_if(now.variables, std::back_inserter(program.variables), is_named);
  if (!program.server) return;
  program.server->is_launched = now.server->is_launched;
  program.server->variables = now.server->variables;
  program.server->setup = now.server->setup;
  program.server->check = now.server->check;
}

struct Task {
  fs::path folder;
  RunFile run;
  bool needs_story = false;
};

// A known failure has had its explanation, but may still lack a run with which a retest can prove
// its fix.
std::vector<Task> find_tasks(const FollowUp& campaign, const reports::SuiteSummary& summary) {
  std::vector<Task> tasks;
  for (const Cluster& cluster : summary.clusters) {
    const fs::path folder = folder_of(campaign.out, cluster);
    if (folder.empty()) continue;
    Result<RunFile> run = load_run_argument(campaign.program, folder);
    if (!run || run->is_edited || cluster.first().build != build_id_for(run->scenario)) continue;
    if (run->scenario.has_crash_points()) continue;  // its verdict has the cause already
    if (run->scenario.subject().is_foreign &&
        cluster.verdict == reports::SeedVerdict::kNondeterminism)
      continue;
    const bool is_known = cluster.status() == "known" || !summary.accepted_until(cluster).empty();
    const bool is_saved = std::ranges::any_of(summary.tracked, [&](const auto& failure) {
      return failure.identity == cluster.key() && can_prove_fix(failure.saved_run);
    });
    const bool needs_story = !is_known && !is_explained(folder);
    if (needs_story || (!is_saved && !run->neighbours))
      tasks.push_back({folder, std::move(*run), needs_story});
  }
  std::ranges::stable_sort(tasks, std::greater(), &Task::needs_story);
  return tasks;
}

void tell_story(const FollowUp& campaign, const Task& task, std::uint64_t seconds) {
  const scenarios::Systems& systems = campaign.program.systems;
  scenarios::ShrinkEnd end =
      scenarios::Shrinker(
          systems, task.run,
          {.jobs = campaign.jobs, .seconds_max = seconds, .interrupted = interrupted})
          .shrink([](std::uint64_t, const scenarios::ShrinkSize&) {});
  if (!end.failed_at_all || interrupted()) return;
  const bool has_same_faults =
      std::ranges::equal(end.smallest.scenario.faults, task.run.scenario.faults, {},
                         &scenarios::Fault::duration, &scenarios::Fault::duration);
  if (end.seconds >= seconds && end.after.decisions() == end.before.decisions() &&
      has_same_faults) {
    return print_note("its runs are too slow to explain it in that time; run: %s shrink %s\n",
                      systems.program().c_str(),
                      reports::plain(reports::shell_word(task.folder.string())).c_str());
  }
  RunFile& shrunk = end.smallest;
  const std::string file = task.folder / "shrunk.json";
  const fs::path folder = task.folder / "shrunk";
  shrunk.replay = systems.program() + " replay " + reports::shell_word(file);
  if (!scenarios::save_run(shrunk, file)) return;
  const scenarios::RunOutcome outcome = scenarios::outcome_of(
      scenarios::ForkPool({}).run_all({scenarios::trial_job(systems, shrunk)}).front());
  const scenarios::ShorterEventLimit limit(outcome.event_limit);
  const std::uint64_t deadline = monotonic_seconds() + std::max(seconds, kChainSecondsMin);
  const auto chain = scenarios::find_chain_of_causes(
      systems, shrunk, outcome, campaign.jobs,
      [deadline] { return interrupted() || monotonic_seconds() >= deadline; });
  if (!chain || interrupted()) return;
  std::error_code error;
  fs::create_directories(folder, error);
  const reports::Why why{.verdict = outcome.verdict,
                         .property = outcome.property,
                         .trace_hash = outcome.trace_hash,
                         .story = chain->story};
  const std::string page = record_shrunk_run(campaign.program, shrunk, folder, why);
  if (!page.empty()) print_note("explained: %s\n", reports::plain(page).c_str());
}

}  // namespace

checker::Result<reports::Retest> FollowUp::retest(const reports::SuiteSummary& summary,
                                                  const reports::TrackedFailure& failure) const {
  const auto refuse = [](std::string reason) {
    return checker::Problem{.reason = std::move(reason)};
  };
  if (failure.saved_run.empty()) return refuse("no run of it was saved");
  Result<RunFile> run = scenarios::parse_run(failure.saved_run, "its run");
  if (run) adopt_program(*this, run->scenario);
  if (run && run->whole) adopt_program(*this, run->whole->scenario);
  const Status usable = run ? complete_run(program, *run, "its run") : run.error();
  // Beside the campaign's program, regressions may have run others.
  const auto is_of_this_program = [](const std::string& build) {
    return build.substr(0, build.find(" node ")) == scenarios::build_id();
  };
  if (!std::ranges::all_of(summary.builds, is_of_this_program) ||
      (usable && !summary.builds.contains(build_id_for(run->scenario))))
    return refuse("this program is not the build that ran the seeds");
  if (!usable) return refuse("this build refuses " + usable.error().detail);
  run->plant = plant;
  return scenarios::retest(program.systems, *run, {.jobs = jobs, .must_stop = interrupted});
}

// The counts come first, because only this build can give them.
void FollowUp::explain_groups(const reports::SuiteSummary& summary, std::uint64_t seconds) const {
  std::vector<Task> tasks = seconds == 0 ? std::vector<Task>() : find_tasks(*this, summary);
  if (tasks.empty()) return;
  print_note("examining %s for up to %lu s; --explain 0 skips this\n",
             reports::counted(tasks.size(), "failure").c_str(), seconds);
  const std::uint64_t end = monotonic_seconds() + seconds;
  const auto seconds_left = [end] {
    return interrupted() ? 0 : end - std::min(end, monotonic_seconds());
  };
  const auto must_stop = [&] { return seconds_left() <= seconds / 2; };
  for (Task& task : tasks) {
    if (task.run.neighbours || must_stop()) continue;
    task.run.neighbours = scenarios::count_neighbours(program.systems, task.run,
                                                      {.jobs = jobs, .must_stop = must_stop});
    if (interrupted()) return;
    const Status saved = replace_file(task.folder / "run.json", scenarios::to_json(task.run));
    if (!saved) complain(saved.error().detail);
  }
  std::erase_if(tasks, [](const Task& task) { return !task.needs_story; });
  for (std::size_t i = 0; i < tasks.size() && seconds_left() > 0; ++i)
    tell_story(*this, tasks[i], 1 + seconds_left() * 2 / 3 / (tasks.size() - i));
}

void FollowUp::add_results(reports::SuiteSummary& summary) const {
  for (Cluster& cluster : summary.clusters) {
    const fs::path folder = folder_of(out, cluster);
    if (folder.empty()) continue;
    if (is_explained(folder)) {
      cluster.explained_run = cluster.first().run + "/shrunk";
      cluster.preemptions = preemptions_in(folder / "shrunk");
      if (const auto race = reports::read_race(folder / "shrunk"))
        cluster.stacks += reports::race_text(*race, "the shrunk run");
    }
    Result<RunFile> run = scenarios::load_run(folder / "run.json");
    if (!run || run->is_edited) continue;
    // A crash point names its cause, and a shrunk run has fewer losses that do not matter.
    if (run->scenario.subject().has_hosts && !run->scenario.has_crash_points()) {
      const auto trace =
          reports::read_trace(folder / (is_explained(folder) ? "shrunk" : "") / "trace.bin");
      const std::string losses = trace ? reports::lost_writes_text(trace.value()) : "";
      if (!losses.empty() && !is_explained(folder))
        cluster.stacks += "These losses need not be the cause; shrinking leaves those that are.\n";
      cluster.stacks += losses;
    }
    run->replay.clear();
    for (reports::TrackedFailure& failure : summary.tracked) {
      if (failure.identity == cluster.key() && !can_prove_fix(failure.saved_run))
        failure.saved_run = scenarios::to_json(*run);
    }
  }
}

}  // namespace plumbline::cli
