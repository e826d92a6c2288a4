#include "scenarios/cli/suite_reports.h"

#include <sys/resource.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "checker/history/whole_file.h"
#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/typed_text.h"
#include "reports/campaign/campaign_records.h"
#include "reports/campaign/never_ran.h"
#include "reports/campaign/sufficiency.h"
#include "reports/campaign/suite_formats.h"
#include "reports/text.h"
#include "scenarios/campaign/ledger.h"
#include "scenarios/campaign/processors.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/follow_up.h"
#include "scenarios/cli/function_coverage.h"
#include "scenarios/cli/occasion.h"
#include "scenarios/cli/other_programs.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/run/run_result.h"
#include "sim/vitals.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

// Of this command so far, if it has run programs on hosts.
void print_cpu_times() {
  const sim::HostedTimes& hosted = sim::hosted_times();
  if (hosted.total_us() == 0) return;
  std::int64_t own_us = hosted.supervisors_us;
  for (const int whose : {RUSAGE_SELF, RUSAGE_CHILDREN}) {
    rusage used{};
    ::getrusage(whose, &used);
    for (const timeval& time : {used.ru_utime, used.ru_stime})
      own_us += time.tv_sec * 1'000'000 + time.tv_usec;
  }
  const auto in_seconds = [](std::int64_t us) { return static_cast<double>(us) / 1e6; };
  print_text(
      "\nCPU time: %.1f s (servers %.1f s, clients %.1f s, probes %.1f s, Plumbline %.1f s)\n",
      in_seconds(hosted.total_us() - hosted.supervisors_us + own_us), in_seconds(hosted.servers_us),
      in_seconds(hosted.clients_us), in_seconds(hosted.probes_us), in_seconds(own_us));
}

reports::NeverRan never_ran_in(const fs::path& out, const reports::SuiteSummary& summary) {
  return {reports::file_content(out / kFunctionsFile).value_or(""), summary};
}

constexpr std::size_t kPagesMax = 20;
constexpr const char* kLedgerCopy = "ledger-copy.db";

void write_run_pages(const std::string& out, const reports::SuiteSummary& summary) {
  std::size_t pages = 0;
  // The first seed of each group comes before the second one of any.
  for (std::size_t rank = 0; rank < reports::kExamplesPerCluster; ++rank) {
    for (const reports::Cluster& cluster : summary.clusters) {
      if (rank >= cluster.examples.size()) continue;
      const reports::SeedLine& line = cluster.examples[rank];
      if (!reports::is_run_folder(line.run) || pages == kPagesMax) continue;
      ++pages;
      write_run_page((fs::path(out) / line.run).string());
    }
  }
}

// The same for a campaign that is continued or reported again, but not for a new one with the same
// seeds: a line has the processor time of its run.
std::string ledger_key_of(const std::string& out) {
  std::string line;
  std::getline(std::ifstream(fs::path(out) / "results.jsonl"), line);
  return hex16(hash_bytes(line));
}

// Any other file that is no database may be something else that the user needs.
bool is_damaged_ledger(const Error& error, const ReportArguments& arguments) {
  return error.code == Errc::kCorrupt &&
         (arguments.expects_ledger || has_ledger_header(arguments.ledger));
}

// Adds what the ledger knows to the context. Returns an error if something was lost.
Status consult_ledger(const ReportArguments& arguments, const std::string& key,
                      ReportContext& context, reports::SuiteSummary& summary) {
  const std::string& path = arguments.ledger;
  Result<LedgerMemory> memory = recall_ledger(path, key, summary.time);
  const bool is_damaged = !memory && is_damaged_ledger(memory.error(), arguments);
  if (is_damaged && std::rename(path.c_str(), (path + ".damaged").c_str()) == 0)
    memory = LedgerMemory();
  if (!memory) return memory.error();
  context.earlier = memory->failures;
  for (reports::Acceptance& line : context.acceptances) {
    line.is_older_than_ledger =
        memory->campaigns == 0 ||
        reports::text_in(memory->first_acceptances, line.identity.c_str()) == line.until;
  }
  if (memory->later_campaigns > 0) {
    summary.notes.push_back("these statuses leave out " +
                            reports::counted(memory->later_campaigns, "later campaign") +
                            " of the ledger");
  }
  if (memory->campaigns > 0) return {};
  const std::string note =
      "the ledger " + path +
      (is_damaged ? " was damaged, and is now " + path + ".damaged" : " was missing or empty") +
      "; this campaign begins a new one. To keep earlier nights, replace it with " + kLedgerCopy +
      " of the last of them";
  summary.notes.insert(summary.notes.begin(), note);
  return is_damaged || arguments.expects_ledger ? Error{Errc::kIo, note} : Status();
}

// Compares with earlier campaigns, examines the failures, and adds the campaign to the ledger.
Status follow_up(const FollowUp& campaign, const ReportArguments& arguments, ReportContext context,
                 reports::SuiteSummary& summary) {
  const std::string key = ledger_key_of(campaign.out);
  Status consulted;
  if (!arguments.ledger.empty()) consulted = consult_ledger(arguments, key, context, summary);
  const auto retest = [&](const reports::TrackedFailure& failure) {
    return campaign.retest(summary, failure);
  };
  reports::track_failures(context.earlier, retest, summary);
  reports::accept_failures(context.acceptances, current_date(), summary);
  // A job that is killed meanwhile still has its reports.
  Status status = summary.failures() > 0 ? write_suite_reports(campaign.out, summary) : Status();
  campaign.explain_groups(summary, arguments.explain_seconds);
  campaign.add_results(summary);
  if (status && !arguments.ledger.empty() && context.earlier) {
    if (!interrupted() && summary.total() > 0)
      status = write_ledger(arguments.ledger, key, summary);
    if (status) status = copy_ledger(arguments.ledger, fs::path(campaign.out) / kLedgerCopy);
  }
  return status ? consulted : status;
}

}  // namespace

Exit exit_of(const reports::SuiteSummary& summary) {
  using reports::SeedVerdict;
  Exit exit = summary.total() == 0 ? Exit::kNothingRan : Exit::kPassed;
  for (const reports::Gap& gap : reports::gaps_of(summary)) {
    const bool is_of_machine = gap.kind == reports::Gap::Kind::kMissingShard;
    exit = worst(exit, is_of_machine ? Exit::kInfrastructure : Exit::kIndeterminate);
  }
  if (reports::count_of(summary.verdicts, SeedVerdict::kInfrastructure) > 0)
    exit = worst(exit, Exit::kInfrastructure);
  for (const reports::Cluster& cluster : summary.clusters) {
    if (cluster.property == scenarios::kUnsupportedProgram) exit = worst(exit, Exit::kUsage);
  }
  const std::optional<SeedVerdict> open = summary.worst_open_failure();
  if (!open) return exit;
  return worst(exit,
               *open == SeedVerdict::kNondeterminism ? Exit::kNondeterminism : Exit::kViolation);
}

Status write_suite_reports(const fs::path& out, const reports::SuiteSummary& summary) {
  Status written = replace_file(out / "suite.json", reports::suite_json(summary));
  if (written) written = replace_file(out / "suite.md", reports::suite_markdown(summary));
  if (written) written = replace_file(out / "junit.xml", reports::suite_junit(summary));
  const reports::NeverRan never_ran = never_ran_in(out, summary);
  const std::string list = never_ran.file_text();
  if (std::error_code ignored; list.empty()) fs::remove(out / reports::NeverRan::kFile, ignored);
  if (written && !list.empty()) written = replace_file(out / reports::NeverRan::kFile, list);
  if (written)
    written = replace_file(out / "suite.html", reports::suite_page(summary, never_ran.html()));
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
  command
      .add_flag("--expect-ledger", arguments.expects_ledger,
                "fail the job if the file of --ledger is missing or empty")
      ->envname("PLUMBLINE_EXPECT_LEDGER");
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

Result<ReportContext> prepare_reports(const Program& program, const ReportArguments& arguments) {
  ReportContext context{.program = &program, .jobs = scenarios::usable_processors()};
  if (!arguments.baseline.empty()) {
    auto earlier = reports::read_tracked(arguments.baseline);
    if (!earlier) return Error{Errc::kInvalid, earlier.problem().text()};
    context.earlier = std::move(earlier.value());
  }
  if (!arguments.accept.empty()) {
    const auto text = checker::read_whole_file(arguments.accept);
    if (!text) {
      std::error_code error;
      const char* const advice =
          fs::exists(arguments.accept, error) ? "" : "; create the file, which may be empty";
      return Error{Errc::kInvalid, "--accept " + text.problem().text() + advice};
    }
    const Result<std::string> decoded = decode_typed_text(text.value());
    if (!decoded)
      return Error{Errc::kInvalid, "--accept " + arguments.accept + " " + decoded.error().detail};
    auto acceptances = reports::parse_acceptances(*decoded, arguments.accept);
    if (!acceptances) return Error{Errc::kInvalid, acceptances.problem().text()};
    context.acceptances = std::move(acceptances.value());
  }
  if (arguments.ledger.empty()) return context;
  const auto usable = recall_ledger(arguments.ledger, "", "");
  if (!usable && !is_damaged_ledger(usable.error(), arguments)) return usable.error();
  return context;
}

Exit append_job_summary(const std::string& out) {
  const char* const path = std::getenv("GITHUB_STEP_SUMMARY");
  if (path == nullptr || *path == '\0') return Exit::kPassed;
  std::ofstream file(path, std::ios::binary | std::ios::app);
  file << reports::file_content(fs::path(out) / "suite.md").value_or("") << std::flush;
  if (file) return Exit::kPassed;
  return fail_with(Exit::kInfrastructure,
                   std::string("cannot append to GITHUB_STEP_SUMMARY=") + path);
}

Exit write_reports(const std::string& out, const ReportArguments& arguments,
                   const ReportContext& context) {
  std::vector<reports::CampaignRecord> campaigns = campaigns_in(out);
  const fs::path path = fs::path(out) / "results.jsonl";
  const auto all = reports::file_content(path);
  if (!all) return fail_with(Exit::kInfrastructure, path.string() + ": the results cannot be read");
  const std::string results = leave_out(context.left_out, campaigns, *all);
  reports::SuiteSummary summary = reports::summarize(
      results, {.probes = context.probes.value_or(reports::probes_of(campaigns))});
  summary.notes.insert(summary.notes.begin(), context.notes.begin(), context.notes.end());
  reports::set_folder(out, summary);
  reports::add_portable_replays(campaigns, arguments.artifact, summary);
  reports::add_probe_chances(campaigns, summary);
  reports::add_demands(campaigns, summary);
  summary.gaps.insert(summary.gaps.end(), context.gaps.begin(), context.gaps.end());
  if (context.needs_all_shards) {
    for (const std::string& text : reports::incomplete_shards(campaigns))
      summary.gaps.push_back({reports::Gap::Kind::kMissingShard, text});
  }
  reports::add_stores(campaigns, summary);
  reports::add_known_names(campaigns, summary);
  reports::add_crash_points(campaigns, summary);
  if (!campaigns.empty()) summary.occasion = {campaigns.back().commit, campaigns.back().date};
  summary.time = reports::start_of(campaigns);
  write_run_pages(out, summary);
  const std::string plant = campaigns.empty() ? "" : campaigns.back().plant;
  FollowUp campaign{*context.program, out, plant, context.jobs};
  for (const reports::CampaignRecord& record : campaigns) {
    for (const auto& [name, scenario] : record.programs) campaign.programs[name] = scenario;
  }
  const Status followed = follow_up(campaign, arguments, context, summary);
  Status written = write_suite_reports(out, summary);
  if (written) written = followed;
  if (context.prints_summary && arguments.format == "json") {
    print_json_text(reports::suite_json(summary) + "\n");
  } else if (context.prints_summary) {
    const reports::TableOptions table{.colour = use_color(arguments.terminal),
                                      .waits = arguments.waits};
    print_styled(reports::suite_table(summary, table));
    const fs::path list = fs::path(out) / reports::NeverRan::kFile;
    print_text("%s", never_ran_in(out, summary).terminal_text(list).c_str());
    print_cpu_times();
    print_text("\nreport: %s\n", (fs::path(out) / "suite.html").c_str());
  }
  if (!written) complain(written.error().detail);
  return worst(exit_of(summary), written ? Exit::kPassed : Exit::kInfrastructure);
}

}  // namespace plumbline::cli
