#include "scenarios/cli/suite_reports.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "reports/campaign_records.h"
#include "reports/sufficiency.h"
#include "reports/suite_formats.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/follow_up.h"
#include "scenarios/cli/ledger.h"
#include "scenarios/cli/occasion.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/explore/processors.h"
#include "scenarios/run/run_result.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kPagesMax = 20;

void write_run_pages(const std::string& out, const reports::SuiteSummary& summary) {
  std::size_t pages = 0;
  for (const reports::Cluster& cluster : summary.clusters) {
    for (const reports::SeedLine& line : cluster.examples) {
      if (!reports::is_run_folder(line.run) || pages == kPagesMax) continue;
      ++pages;
      write_run_page((fs::path(out) / line.run).string());
    }
  }
}

Exit exit_of(const reports::SuiteSummary& summary) {
  using reports::SeedVerdict;
  const auto count = [&](SeedVerdict verdict) {
    return reports::count_of(summary.verdicts, verdict);
  };
  if (summary.total() == 0) return Exit::kNothingRan;
  Exit exit = Exit::kPassed;
  if (!reports::insufficiencies(summary).empty()) exit = worst(exit, Exit::kIndeterminate);
  if (count(SeedVerdict::kInfrastructure) > 0) exit = worst(exit, Exit::kInfrastructure);
  for (const reports::Cluster& cluster : summary.clusters) {
    if (cluster.property == scenarios::kUnsupportedProgram) exit = worst(exit, Exit::kUsage);
  }
  const std::optional<SeedVerdict> open = summary.worst_open_failure();
  if (!open) return exit;
  return worst(exit,
               *open == SeedVerdict::kNondeterminism ? Exit::kNondeterminism : Exit::kViolation);
}

// The same for a campaign that is continued or reported again, but not for a new one with the same
// seeds: a line has the processor time of its run.
std::string ledger_key_of(const std::string& out) {
  std::string line;
  std::getline(std::ifstream(fs::path(out) / "results.jsonl"), line);
  return hex16(hash_bytes(line));
}

// Compares with earlier campaigns, examines the failures, and adds the campaign to the ledger.
Status follow_up(const FollowUp& campaign, const ReportArguments& arguments,
                 const ReportContext& context, reports::SuiteSummary& summary) {
  auto earlier = context.earlier;
  const std::string key = ledger_key_of(campaign.out);
  Status status;
  if (!arguments.ledger.empty()) {
    auto read = read_ledger(arguments.ledger, key);
    if (read) earlier = std::move(*read);
    if (!read) status = read.error();
  }
  const auto retest = [&](const reports::TrackedFailure& failure) {
    return campaign.retest(summary, failure);
  };
  reports::track_failures(std::move(earlier), retest, summary);
  reports::accept_failures(context.acceptances, current_date(), summary);
  // A job that is killed meanwhile still has its reports.
  if (summary.failures() > 0 && status) status = write_suite_reports(campaign.out, summary);
  campaign.explain_groups(summary, arguments.explain_seconds);
  campaign.add_results(summary);
  if (!status || arguments.ledger.empty() || interrupted() || summary.total() == 0) return status;
  return write_ledger(arguments.ledger, key, summary);
}

}  // namespace

Status write_suite_reports(const fs::path& out, const reports::SuiteSummary& summary) {
  Status written = replace_file(out / "suite.json", reports::suite_json(summary));
  if (written) written = replace_file(out / "suite.md", reports::suite_markdown(summary));
  if (written) written = replace_file(out / "junit.xml", reports::suite_junit(summary));
  if (written) written = replace_file(out / "suite.html", reports::suite_page(summary));
  return written;
}

void add_report_options(CLI::App& command, ReportArguments& arguments) {
  CLI::Option* const baseline = command.add_option(
      "--baseline", arguments.baseline, "suite.json of an earlier campaign, in place of a ledger");
  command
      .add_option("--ledger", arguments.ledger,
                  "SQLite file that remembers campaigns: sorts failures into new, known, back "
                  "again, fixed and not run")
      ->excludes(baseline);
  command.add_option("--accept", arguments.accept,
                     "file of failures that do not fail the job: an identity and a last day in "
                     "each line");
  command
      .add_option("--explain", arguments.explain_seconds,
                  "seconds for shrinking and explaining the first seed of each new failure")
      ->envname("PLUMBLINE_EXPLAIN")
      ->check(CLI::Range(0, 86'400))
      ->capture_default_str();
  command.add_option("--artifact", arguments.artifact,
                     "name of the CI artifact that will have the output directory, for suite.md");
  add_format_option(command, arguments.format);
  command.add_flag("--waits", arguments.waits,
                   "print how long clients waited for a write after each kind of fault");
  command.add_option("--color", arguments.terminal.color, "auto, always or never")
      ->check(CLI::IsMember({"auto", "always", "never"}));
}

Result<Baseline> load_baseline(const ReportArguments& arguments) {
  if (arguments.baseline.empty()) return Baseline();
  const auto signatures = reports::read_baseline(arguments.baseline);
  if (!signatures) return Error{Errc::kInvalid, signatures.problem().text()};
  return Baseline(signatures.value());
}

Result<ReportContext> prepare_reports(const Program& program, const ReportArguments& arguments) {
  ReportContext context{.program = &program, .jobs = scenarios::usable_processors()};
  if (!arguments.baseline.empty()) {
    auto earlier = reports::read_tracked(arguments.baseline);
    if (!earlier) return Error{Errc::kInvalid, earlier.problem().text()};
    context.earlier = std::move(earlier.value());
  }
  if (!arguments.accept.empty()) {
    const auto text = reports::file_content(arguments.accept);
    if (!text)
      return Error{Errc::kInvalid, "--accept " + arguments.accept +
                                       ": cannot be read; create the file, which may be empty"};
    auto acceptances = reports::parse_acceptances(*text, arguments.accept);
    if (!acceptances) return Error{Errc::kInvalid, acceptances.problem().text()};
    context.acceptances = std::move(acceptances.value());
  }
  if (arguments.ledger.empty()) return context;
  if (const auto usable = read_ledger(arguments.ledger, ""); !usable) return usable.error();
  return context;
}

Exit append_job_summary(const std::string& out) {
  const char* const path = std::getenv("GITHUB_STEP_SUMMARY");
  if (path == nullptr || *path == '\0') return Exit::kPassed;
  std::ofstream file(path, std::ios::binary | std::ios::app);
  file << reports::file_content(fs::path(out) / "suite.md").value_or("") << std::flush;
  if (file) return Exit::kPassed;
  complain(std::string("cannot append to GITHUB_STEP_SUMMARY=") + path);
  return Exit::kInfrastructure;
}

Exit write_reports(const std::string& out, const ReportArguments& arguments,
                   const ReportContext& context) {
  const std::vector<reports::CampaignRecord> campaigns = reports::parse_campaigns(
      reports::file_content(fs::path(out) / "campaigns.jsonl").value_or(""));
  auto read =
      reports::read_suite(fs::path(out) / "results.jsonl",
                          {.probes = context.probes.value_or(reports::probes_of(campaigns))});
  if (!read) {
    complain(read.problem().text());
    return Exit::kInfrastructure;
  }
  reports::SuiteSummary& summary = read.value();
  summary.notes.insert(summary.notes.begin(), context.notes.begin(), context.notes.end());
  if (context.baseline) reports::compare_with_baseline(*context.baseline, summary);
  reports::set_folder(out, summary);
  reports::add_portable_replays(campaigns, arguments.artifact, summary);
  reports::add_probe_chances(campaigns, summary);
  reports::add_stores(campaigns, summary);
  if (!campaigns.empty()) summary.occasion = {campaigns.back().commit, campaigns.back().date};
  write_run_pages(out, summary);
  Status followed;
  if (context.program != nullptr) {
    const std::string plant = campaigns.empty() ? "" : campaigns.back().plant;
    followed = follow_up({*context.program, out, plant, context.jobs}, arguments, context, summary);
  }
  Status written = write_suite_reports(out, summary);
  if (written) written = followed;
  if (arguments.format == "json") {
    std::printf("%s\n", reports::suite_json(summary).c_str());
  } else {
    const reports::TableOptions table{.colour = use_color(arguments.terminal),
                                      .waits = arguments.waits};
    std::printf("%s\nreport: %s\n", reports::suite_table(summary, table).c_str(),
                (fs::path(out) / "suite.html").c_str());
  }
  if (!written) complain(written.error().detail);
  return worst(exit_of(summary), written ? Exit::kPassed : Exit::kInfrastructure);
}

}  // namespace plumbline::cli
