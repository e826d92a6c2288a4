#include "scenarios/cli/failed_preflight.h"

#include <filesystem>
#include <utility>

#include "reports/json_fields.h"
#include "scenarios/campaign/crash_cores.h"
#include "scenarios/campaign/crashes/diagnosis.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/cli/suite_files.h"

namespace plumbline::cli {
namespace {

// This is the second run of the failure already, so it needs no further one, unlike a seed.
std::string record_preflight(const scenarios::SeedJob& job) {
  scenarios::Recording recording = job.recording();
  recording.request.trace.keep = sim::TraceMemory::Keep::kAll;
  scenarios::watch_crashes(recording.request);
  scenarios::GuardedRun run(recording.request, nullptr);
  run->run();
  run.end_capture();
  scenarios::RunResult result = run->judge();
  if (result.verdict == scenarios::RunVerdict::kPass)
    return R"({"sentence":"its second run has passed"})";
  for (const std::string& note : scenarios::offer_crash_cores(*run, job.replay_command()))
    result.cautions.push_back(note);
  const Status written =
      write_run_directory(recording.directory, recording.file, result, run->cluster());
  if (!written) return reports::dumped({{"sentence", written.error().detail}});
  return to_json(
      scenarios::ResultLine{.request = job.request, .result = result, .run = job.run_directory()});
}

}  // namespace

std::string save_failed_preflight(const Program& program, scenarios::Scenario preflight,
                                  const std::string& out, std::string error) {
  if (!program.systems.complete(preflight, out)) return error;
  const scenarios::SeedJob job{
      .request = scenarios::request_of(program.systems, {.scenario = std::move(preflight)}),
      .out = out,
      .program = program.systems.program()};
  const std::string folder = job.recording().directory;
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  const scenarios::JobEnd end =
      scenarios::ForkPool({}).run_all({[&] { return record_preflight(job); }}).front();
  if (!end.has_answer())
    return error + "\nthe preflight is not saved: its second run " +
           scenarios::diagnose(end).sentence;
  const reports::Json line = reports::parsed(end.answer);
  if (reports::text_in(line, "run").empty())
    return error + "\nthe preflight is not saved: " + reports::text_in(line, "sentence");
  write_run_page(folder);
  for (const reports::Json& note : reports::member(line, "notes")) {
    const std::string text = note.get<std::string>();
    // The two runs may have other names for the node, with which a refused call begins.
    if (error.find(text.substr(text.find(": ") + 1)) == std::string::npos)
      error += "\nnote: " + text;
  }
  return error + "\nthe preflight is saved as a run; its whole logs are in " + folder +
         "/nodes\nreplay: " + job.replay_command();
}

}  // namespace plumbline::cli
