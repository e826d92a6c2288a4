// plumbline merge: joins the output directories of shards into one, with one report.

#include <filesystem>

#include "reports/campaign/campaign_records.h"
#include "reports/campaign/merge.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/function_coverage.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/suite_reports.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

struct MergeArguments {
  std::vector<std::string> folders;
  std::string out;
  ReportArguments report;
};

// Under another name at first, so that a later merge does not take half a folder for a whole one.
// Links are not followed: the folder may come from another machine.
Status copy_run(const fs::path& from, const fs::path& to, const std::string& out) {
  std::error_code error;
  if (fs::exists(to, error)) return {};
  const fs::path partial = to.string() + ".new";
  fs::remove_all(partial, error);
  fs::create_directories(to.parent_path(), error);
  if (!error)
    fs::copy(from, partial, fs::copy_options::recursive | fs::copy_options::skip_symlinks, error);
  if (Result<scenarios::RunFile> run = scenarios::load_run(partial / "run.json"); run && !error) {
    run->replay = reports::replay_in(out, run->replay);
    if (const Status saved = scenarios::save_run(*run, partial / "run.json"); !saved) return saved;
  }
  if (!error) fs::rename(partial, to, error);
  // Its pages name the folder of the shard.
  if (!error && fs::exists(to / "report.html", error)) write_all_run_pages(to);
  if (!error) return {};
  return Error{Errc::kIo,
               "cannot copy " + from.string() + " to " + to.string() + ": " + error.message()};
}

Status copy_runs(const fs::path& folder, const std::string& out) {
  std::error_code error;
  if (fs::equivalent(folder, out, error)) return {};
  for (const fs::directory_entry& run : fs::directory_iterator(folder / "runs", error)) {
    // A killed shard may have left a folder without this file.
    if (run.is_symlink(error) || !fs::exists(run.path() / "run.json", error)) continue;
    const Status copied = copy_run(run.path(), fs::path(out) / "runs" / run.path().filename(), out);
    if (!copied) return copied;
  }
  return {};
}

// Adds a sentence to `notes` for each damaged line.
Result<std::string> merged_file(const std::vector<std::string>& folders, const char* name,
                                const std::string& out, std::vector<std::string>& notes) {
  reports::LineMerger merger(out);
  for (const std::string& folder : folders) {
    const fs::path path = fs::path(folder) / name;
    std::error_code error;
    if (!fs::exists(path, error) && !error) continue;
    const auto text = reports::file_content(path);
    if (!text) return Error{Errc::kIo, "cannot read " + path.string()};
    for (std::string& note : merger.add(*text, path)) notes.push_back(std::move(note));
  }
  return merger.text();
}

// What `out` has already stays.
Status merge_folders(const MergeArguments& arguments, std::vector<std::string>& notes) {
  std::vector<std::string> folders = arguments.folders;
  folders.push_back(arguments.out);
  const auto results = merged_file(folders, "results.jsonl", arguments.out, notes);
  if (!results) return results.error();
  const auto campaigns = merged_file(folders, "campaigns.jsonl", arguments.out, notes);
  if (!campaigns) return campaigns.error();
  std::error_code error;
  fs::create_directories(arguments.out, error);
  // In this order, no file names what is not there yet.
  Status written;
  for (const std::string& folder : arguments.folders) {
    if (written) written = copy_runs(folder, arguments.out);
  }
  if (written) written = merge_functions(folders, arguments.out);
  if (written) written = replace_file(fs::path(arguments.out) / "results.jsonl", *results);
  if (written) written = replace_file(fs::path(arguments.out) / "campaigns.jsonl", *campaigns);
  return written;
}

Exit run_merge(const Program& program, const MergeArguments& arguments) {
  Result<ReportContext> context = prepare_reports(program, arguments.report);
  if (!context) return fail_with(Exit::kUsage, context.error().detail);
  std::vector<std::string> missing;
  for (const std::string& folder : arguments.folders) {
    std::error_code error;
    if (fs::exists(fs::path(folder) / "results.jsonl", error)) continue;
    missing.push_back(folder + " has no results.jsonl; name the output directory of a shard");
  }
  if (missing.size() == arguments.folders.size()) return fail_with(Exit::kUsage, missing.front());
  std::vector<std::string> damages;
  if (const Status merged = merge_folders(arguments, damages); !merged)
    return fail_with(Exit::kInfrastructure, merged.error().detail);
  for (const std::string& text : missing)
    context->gaps.push_back({reports::Gap::Kind::kMissingShard, text});
  for (const std::string& text : damages)
    context->gaps.push_back({reports::Gap::Kind::kDamagedResults, text});
  catch_interrupts();
  const Exit exit = write_reports(arguments.out, arguments.report, *context);
  return worst(exit, append_job_summary(arguments.out));
}

}  // namespace

void add_merge(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<MergeArguments>();
  CLI::App* command =
      app.add_subcommand("merge", "Join the results of shards, and make one report");
  command->add_option("DIR", arguments->folders, "output directories, in any order")->required();
  command->add_option("--out", arguments->out, "output directory; results that it has already stay")
      ->required();
  add_report_options(*command, arguments->report);
  command->callback([arguments, &program] { program.exit = run_merge(program, *arguments); });
}

}  // namespace plumbline::cli
