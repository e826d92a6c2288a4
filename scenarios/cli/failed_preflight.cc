#include "scenarios/cli/failed_preflight.h"

#include <filesystem>
#include <utility>

#include "reports/json_fields.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/explore/campaign.h"

namespace plumbline::cli {

std::string save_failed_preflight(const Program& program, scenarios::Scenario preflight,
                                  const std::string& out, std::string error) {
  if (!program.systems.complete(preflight, out)) return error;
  scenarios::SeedJob job{
      .request = scenarios::request_of(program.systems, {.scenario = std::move(preflight)}),
      .out = out,
      .program = program.systems.program()};
  job.request.trace.keep = sim::TraceMemory::Keep::kAll;
  const std::string folder = std::filesystem::path(out) / job.run_directory();
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  const scenarios::JobEnd end =
      scenarios::ForkPool({}).run_all({[&] { return scenarios::run_seed(job); }}).front();
  const reports::Json line = reports::parsed(
      end.has_answer() ? end.answer : scenarios::Campaign::line_of_dead_job(job, end));
  if (reports::text_in(line, "run").empty()) {
    const bool has_passed = reports::text_in(line, "verdict") == "pass";
    return error + "\nthe preflight is not saved: " +
           (has_passed ? "its second run has passed" : reports::text_in(line, "sentence"));
  }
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
