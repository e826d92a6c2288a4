#include "scenarios/cli/shrunk_run.h"

#include "reports/json_fields.h"
#include "reports/text.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"

namespace plumbline::cli {

std::string record_shrunk_run(const Program& program, const scenarios::RunFile& file,
                              const std::string& directory) {
  const auto outcome =
      scenarios::record_run({scenarios::request_of(program.systems, file), file, directory});
  if (!outcome) {
    complain(outcome.error().detail);
    return {};
  }
  if (!outcome->fails_like({file.verdict, file.property})) {
    complain("the shrunk run does not always fail in the same way; its replay ended with " +
             outcome->verdict + " " + outcome->property);
  }
  scenarios::ForkPool({}).run_all(
      {scenarios::trace_completing_job(program.systems, directory, outcome->events)});
  return write_run_page(directory);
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
