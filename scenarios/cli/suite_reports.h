#pragma once

#include <CLI/CLI.hpp>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "reports/campaign/acceptances.h"
#include "reports/campaign/suite.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/exit_code.h"
#include "scenarios/cli/terminal.h"

namespace plumbline::cli {

// What `sim`, `merge` and `report` share: the reports of an output directory.
struct ReportArguments {
  std::string format = "text";
  std::string baseline;
  std::string artifact;  // of the CI server, which will have the output directory
  bool waits = false;
  TerminalOptions terminal;
  std::string ledger = {};
  std::string accept = {};
  std::uint64_t explain_seconds = 60;
  bool expects_ledger = false;
};

void add_report_options(CLI::App& command, ReportArguments& arguments);

struct ReportContext {
  std::vector<std::string> notes;  // for all reports
  // By default those of all campaigns that the directory has.
  std::optional<std::vector<reports::KnownProbe>> probes;
  const Program* program = nullptr;  // retests and explains the failures
  unsigned jobs = 1;
  std::optional<std::vector<reports::TrackedFailure>> earlier = {};  // of the baseline
  std::vector<reports::Acceptance> acceptances = {};
  std::set<std::string> left_out = {};  // scenarios whose results do not count
  bool prints_summary = true;
  std::vector<reports::Gap> gaps = {};  // that the files of the directory do not show
  // False for a campaign that has just run. It answers neither for the other shards, nor for an
  // earlier campaign that was interrupted.
  bool needs_all_shards = true;
};

// The exit status of a campaign, for each command that runs or reports one. It is kPassed only if
// no failure is open and reports::gaps_of() is empty.
Exit exit_of(const reports::SuiteSummary& summary);

// Reads the files that the arguments name. To be called before anything runs or is written: a
// mistake then costs no campaign, and the baseline may be in the same directory. Errors: kInvalid.
Result<ReportContext> prepare_reports(const Program& program, const ReportArguments& arguments);

// Appends suite.md to the summary of the job, if this is a job on GitHub.
Exit append_job_summary(const std::string& out);

// Writes suite.html, suite.json, suite.md, junit.xml and never-ran.txt. Errors: kIo.
Status write_suite_reports(const std::filesystem::path& out, const reports::SuiteSummary& summary);

// Writes all reports of the directory and prints the summary. Returns what the results mean for
// the caller.
Exit write_reports(const std::string& out, const ReportArguments& arguments,
                   const ReportContext& context);

}  // namespace plumbline::cli
