#include "scenarios/cli/regressions.h"

#include <algorithm>
#include <filesystem>

#include "reports/text.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/cli/plant_switch.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/explain/neighbours.h"

namespace plumbline::cli {
namespace {

std::string stem_of(const std::string& file) { return std::filesystem::path(file).stem().string(); }

// It stops after the first failure, because some bugs make a run hang.
Teeth::Row bite(const Program& program, const std::string& file, scenarios::RunFile run,
                unsigned jobs) {
  run.plant = run.reversed_by;
  std::vector<scenarios::RunFile> runs = scenarios::companions_of(run);
  runs.insert(runs.begin(), run);
  Teeth::Row row{stem_of(file), run.plant};
  std::size_t next = 0;
  const auto source = [&]() -> std::optional<std::pair<std::uint64_t, scenarios::ForkPool::Job>> {
    if (next == runs.size()) return std::nullopt;
    return std::pair(0, scenarios::trial_job(program.systems, runs[next++]));
  };
  const auto sink = [&](std::uint64_t /*number*/, const scenarios::JobEnd& end) {
    const scenarios::RunOutcome outcome = scenarios::outcome_of(end);
    // A bug that hangs outside of an event shows only by the limit of time.
    const bool hangs = end.how == scenarios::JobEnd::How::kTimedOut;
    if (outcome.failed() || hangs) row.failure = hangs ? "exceeds the time limit" : outcome.kind;
  };
  scenarios::ForkPool({.jobs = std::max(1U, jobs)})
      .run(source, sink, [&] { return !row.failure.empty() || interrupted(); }, [] {});
  return row;
}

}  // namespace

Result<Regressions> load_whole_regressions(const Program& program, const std::string& folder,
                                           const std::string& out) {
  const auto job_of = [&](const scenarios::RunFile& run, const std::string& name) {
    scenarios::SeedJob job{.request = scenarios::request_of(program.systems, run),
                           .out = out,
                           .program = program.systems.program()};
    job.request.scenario.name = name;
    return job;
  };
  Regressions all;
  std::vector<scenarios::SeedJob> whole;  // they run after all shrunk ones
  std::vector<std::string> lone;
  for (const std::string& file : json_files_of(folder)) {
    const Result<scenarios::RunFile> run = load_run_as_test(program, file);
    if (!run) return run.error();
    all.jobs.push_back(job_of(*run, regression_name(file)));
    const std::vector<scenarios::RunFile> companions = scenarios::companions_of(*run);
    if (companions.empty()) lone.push_back(file);
    for (const scenarios::RunFile& one : companions)
      whole.push_back(job_of(one, regression_name(file) + "-whole"));
  }
  all.jobs.insert(all.jobs.end(), whole.begin(), whole.end());
  if (lone.empty()) return all;
  all.notes.push_back(reports::counted(lone.size(), "regression") +
                      " ran without a whole run, and may pass although the bug is back. Shrink the "
                      "original seed again, first of " +
                      lone.front());
  return all;
}

bool Teeth::are_all_sharp() const {
  return std::ranges::none_of(rows, [](const Row& row) { return row.failure.empty(); });
}

std::string Teeth::table() const {
  if (rows.empty()) return "";
  std::string text = "| regression | plant | with the plant |\n|---|---|---|\n";
  for (const Row& row : rows) {
    text += "| " + row.regression + " | " + row.plant + " | " +
            (row.failure.empty() ? "PASSES; record it again" : row.failure) + " |\n";
  }
  return text;
}

reports::Json Teeth::json() const {
  reports::Json list = reports::Json::array();
  for (const Row& row : rows)
    list.push_back(
        {{"regression", row.regression}, {"plant", row.plant}, {"failure", row.failure}});
  return list;
}

Result<Teeth> test_teeth(const Program& program, const std::vector<std::string>& plants,
                         unsigned jobs) {
  Teeth teeth;
  const std::string folder = find_in_tree("scenarios/regressions");
  if (folder.empty()) return teeth;
  for (const std::string& file : json_files_of(folder)) {
    const Result<scenarios::RunFile> run = load_run_argument(program, file);
    if (!run) return run.error();
    if (!plants.empty() && std::ranges::count(plants, run->reversed_by) == 0) continue;
    if (run->reversed_by.empty())
      return Error{Errc::kInvalid,
                   file + " lacks reversed_by; name the injected bug that undoes its fix"};
    if (const Status known = switch_plant_on(run->reversed_by); !known)
      return Error{Errc::kInvalid, file + ": " + known.error().detail};
    scenarios::select_plant("");
    teeth.rows.push_back(bite(program, file, *run, jobs));
    if (interrupted()) return Teeth{};
    const Teeth::Row& row = teeth.rows.back();
    print_note("%-6s %s: %s\n", row.plant.c_str(), row.regression.c_str(),
               row.failure.empty() ? "passes" : row.failure.c_str());
  }
  return teeth;
}

}  // namespace plumbline::cli
