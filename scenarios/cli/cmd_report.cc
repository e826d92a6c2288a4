// plumbline report: makes the reports of an output directory again.

#include <filesystem>

#include "scenarios/cli/commands.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/suite_reports.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

Exit run_report(const Program& program, const std::string& out, const ReportArguments& arguments) {
  std::error_code error;
  if (!fs::is_regular_file(fs::path(out) / "results.jsonl", error)) {
    return fail_with(Exit::kUsage,
                     out + " has no results.jsonl; name the output directory of a campaign");
  }
  const Result<ReportContext> context = prepare_reports(program, arguments);
  if (!context) return fail_with(Exit::kUsage, context.error().detail);
  // Also the pages that a campaign leaves out because they are too many.
  for (const fs::directory_entry& run : fs::directory_iterator(fs::path(out) / "runs", error)) {
    write_all_run_pages(run.path());
  }
  return write_reports(out, arguments, *context);
}

}  // namespace

void add_report(CLI::App& app, Program& program) {
  auto out = std::make_shared<std::string>();
  auto arguments = std::make_shared<ReportArguments>();
  CLI::App* command = app.add_subcommand("report", "Make all reports of an output directory again");
  command->add_option("DIR", *out, "output directory of sim or merge")->required();
  add_report_options(*command, *arguments);
  command->callback(
      [out, arguments, &program] { program.exit = run_report(program, *out, *arguments); });
}

}  // namespace plumbline::cli
