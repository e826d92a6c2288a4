#include "scenarios/cli/shrunk_run.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "reports/json_fields.h"
#include "reports/text.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/explain/race.h"

namespace plumbline::cli {

std::string record_shrunk_run(const Program& program, const scenarios::RunFile& file,
                              const std::string& directory, std::optional<reports::Why> why) {
  // Only a run with a complete trace names the functions of its preemptions.
  const bool preempts = std::ranges::contains(file.scenario.faults, scenarios::FaultKind::kPreempt,
                                              &scenarios::Fault::kind);
  const auto outcome = scenarios::record_run(
      preempts
          ? scenarios::complete_recording(program.systems, file, directory)
          : scenarios::Recording{scenarios::request_of(program.systems, file), file, directory});
  if (!outcome) {
    complain(outcome.error().detail);
    return {};
  }
  if (!outcome->fails_like({file.verdict, file.property})) {
    complain("the shrunk run does not always fail in the same way; its replay ended with " +
             outcome->verdict + " " + outcome->property);
  }
  if (!preempts) {
    scenarios::ForkPool({}).run_all(
        {scenarios::trace_completing_job(program.systems, directory, outcome->events)});
  }
  const auto race = scenarios::find_race(program.systems, file, /*is_shrunk=*/true, interrupted);
  if (race && why) reports::blame_race(*race, *why);
  Status written = save_race(race, directory);
  if (written && why) written = replace_file(directory + "/why.json", reports::why_json(*why));
  if (!written) complain(written.error().detail);
  return write_run_page(directory);
}

Status save_race(const std::optional<reports::Race>& race, const std::string& directory) {
  const std::string file = directory + "/" + reports::kRaceFile;
  if (race) return replace_file(file, reports::race_json(*race));
  std::error_code ignored;
  std::filesystem::remove(file, ignored);
  return {};
}

std::string saved_race_text(const std::string& run, const std::string& trace_hash) {
  const std::filesystem::path given(run);
  std::error_code ignored;
  const std::string folder =
      std::filesystem::is_directory(given, ignored) ? given : "." / given.parent_path();
  const auto own = reports::read_race(folder);
  if (own && own->trace_hash == trace_hash) return reports::race_text(*own);
  const auto shrunk = reports::read_race(folder + "/shrunk");
  if (!shrunk) return "";
  if (shrunk->trace_hash == trace_hash) return reports::race_text(*shrunk);
  const reports::Json whole =
      reports::parsed(reports::file_content(folder + "/run.json").value_or(""));
  return reports::text_in(whole, "trace_hash") == trace_hash
             ? reports::race_text(*shrunk, "the shrunk run")
             : "";
}

std::string preemptions_in(const std::string& directory) {
  const reports::Json verdict =
      reports::parsed(reports::file_content(directory + "/verdict.json").value_or(""));
  std::string places;
  for (const reports::Json& fault : reports::member(verdict, "faults")) {
    if (reports::text_in(fault, "kind") != name_of(scenarios::FaultKind::kPreempt)) continue;
    places += (places.empty() ? "" : "; ") + reports::text_in(fault, "amount_text");
  }
  return places;
}

}  // namespace plumbline::cli
