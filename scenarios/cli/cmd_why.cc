// plumbline why: the chain of causes of a failure, and when the failure became likely.

#include <cstdio>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>

#include "reports/text.h"
#include "scenarios/campaign/processors.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/shrunk_run.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/explain/causes.h"
#include "scenarios/explain/race.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

// Without --futures, the curves take a few seconds.
constexpr std::uint64_t kFutureRecordsMax = 700'000;

struct WhyArguments {
  std::string run;
  std::string out;
  std::string format = "text";
  scenarios::CauseOptions options{.jobs = scenarios::usable_processors()};
};

// A file such as shrunk.json gets a folder of its own, because the page beside it is another run's.
fs::path folder_for(const WhyArguments& arguments) {
  const fs::path given(arguments.run);
  if (!arguments.out.empty()) return arguments.out;
  if (fs::is_directory(given)) return given;
  if (given.filename() != "run.json") return given.parent_path() / (given.stem().string() + "-why");
  return given.has_parent_path() ? given.parent_path() : ".";
}

// The files of the given run stay as they were recorded.
bool has_given_run(const fs::path& folder, const WhyArguments& arguments) {
  std::error_code error;
  return fs::equivalent(folder, arguments.run, error) ||
         fs::equivalent(folder / "run.json", arguments.run, error);
}

// Prints the chain of causes, and writes its files, as often as it is found.
class ChainWriter {
 public:
  ChainWriter(const Program& program, const WhyArguments& arguments, scenarios::RunFile file)
      : program_(program),
        file_(std::move(file)),
        folder_(folder_for(arguments)),
        is_json_(arguments.format == "json"),
        has_run_(has_given_run(folder_, arguments)) {}

  // Where a replay has to write the files of the run. Empty if they are there.
  std::string directory_to_fill() const { return has_run_ ? "" : folder_.string(); }

  // After an error, the last write() reports it.
  void tell_first(const reports::Why& why) {
    has_run_ = true;
    race_ = scenarios::find_race(program_.systems, file_, /*is_shrunk=*/false, interrupted);
    if (race_) race_->trace_hash = why.trace_hash;  // the file may be of another build
    print(why);
    const Result<std::string> page = write(why);
    if (is_json_) return;
    if (page) print_text("report: %s\n", page->c_str());
    print_text(
        "Runs without each fault and operation now refine this chain. Ctrl-C skips them.\n\n");
    std::fflush(stdout);
  }

  void print(const reports::Why& why) {
    if (is_json_) return;
    const bool is_first = printed_.empty();
    const std::string text = reports::story_text(with_race(why));
    print_text("%s", std::exchange(printed_, text) == text ? "The chain stays the same.\n\n"
                                                           : text.c_str());
    if (race_ && is_first) print_text("%s\n", reports::race_text(*race_).c_str());
    std::fflush(stdout);
  }

  reports::Why with_race(reports::Why why) const {
    if (race_) reports::blame_race(*race_, why);
    return why;
  }

  // Returns the path of the page.
  Result<std::string> write(const reports::Why& why) {
    if (!has_run_) {
      std::error_code error;
      fs::create_directories(folder_, error);
      file_.verdict = why.verdict;
      if (const Status written = replay_into(program_, file_, folder_); !written)
        return written.error();
    }
    Status written = replace_file(folder_ / "why.json", reports::why_json(with_race(why)));
    if (written && race_) written = save_race(race_, folder_);
    if (!written) return written.error();
    return write_run_page(folder_);
  }

 private:
  const Program& program_;
  scenarios::RunFile file_;
  const fs::path folder_;
  const bool is_json_;
  bool has_run_;
  std::string printed_;
  std::optional<reports::Race> race_;
};

Exit run_why(const Program& program, const WhyArguments& arguments) {
  const Result<scenarios::RunFile> file = load_run_with_plant(program, arguments.run);
  if (!file) return fail_with(Exit::kUsage, file.error().detail);
  const bool is_watched = progress_style({}) == reports::ProgressStyle::kBar;
  const bool is_json = arguments.format == "json";
  scenarios::CauseOptions options = arguments.options;
  // Each future of a program replays from the start, so its curves take minutes.
  if (file->scenario.subject().has_processes && options.records_max == kFutureRecordsMax)
    options.futures = 0;
  Exit exit = Exit::kPassed;
  ChainWriter writer(program, arguments, *file);
  options.directory = writer.directory_to_fill();
  std::error_code error;
  const bool is_new_folder =
      !options.directory.empty() && !fs::exists(options.directory, error) && !error;
  options.on_first_story = [&](const reports::Why& first) { writer.tell_first(first); };
  options.on_story = [&](const Result<reports::Why>& so_far) {
    if (!so_far) {
      complain("the chain of causes is missing: " + so_far.error().detail);
      exit = Exit::kInfrastructure;
    } else {
      writer.print(*so_far);
    }
  };
  const auto why =
      scenarios::find_causes(program.systems, *file, options, [&](std::uint64_t futures) {
        if (is_watched)
          print_progress("\r\033[K%s", reports::counted(futures, "forked run").c_str());
      });
  if (is_watched) print_progress("\r\033[K");
  if (!why) {
    if (is_new_folder) fs::remove_all(options.directory, error);
    return fail_with(Exit::kNothingRan,
                     "this run does not fail with this build, so there is nothing to explain");
  }
  if (is_json) {
    print_json_text(reports::why_json(writer.with_race(*why)));
  } else if (options.futures > 0) {
    print_text("%s", reports::why_text(*why).c_str());
  } else {
    print_text("To see when the failure became likely, add --futures 8.\n");
  }
  const Result<std::string> page = writer.write(*why);
  if (!page) return fail_with(Exit::kInfrastructure, page.error().detail);
  if (!is_json) print_text("\nreport: %s\n", page->c_str());
  return exit;
}

}  // namespace

void add_why(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<WhyArguments>();
  CLI::App* command =
      app.add_subcommand("why", "Show the chain of causes of a failure, and when it became likely");
  command->add_option("RUN", arguments->run, "directory of a run, or its run.json")->required();
  command
      ->add_option("--futures", arguments->options.futures,
                   "forked runs for each point (default: 32, fewer for a long run, none for --bin)")
      ->check(CLI::Range(4, 10'000));
  command->add_option("--jobs", arguments->options.jobs, "number of runs at the same time")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  command->add_option("--out", arguments->out,
                      "directory for why.json and the page (default: that of RUN; for another file "
                      "NAME.json, NAME-why)");
  add_format_option(*command, arguments->format);
  command->callback([arguments, command, &program] {
    if (command->count("--futures") == 0) arguments->options.records_max = kFutureRecordsMax;
    program.exit = run_why(program, *arguments);
  });
}

}  // namespace plumbline::cli
