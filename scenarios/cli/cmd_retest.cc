// plumbline retest: whether a saved failure is fixed, in counts.

#include <filesystem>
#include <optional>

#include "reports/text.h"
#include "scenarios/campaign/processors.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/plant_switch.h"
#include "scenarios/cli/real_setup.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/explain/neighbours.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;
using Answer = reports::Retest::Answer;

struct RetestArguments {
  std::string run;
  std::optional<std::string> plant;
  std::string format = "text";
  scenarios::RetestOptions options{.jobs = scenarios::usable_processors()};
};

// Beside a run that was shrunk lies the better file: it has both runs, and the counts.
Result<scenarios::RunFile> load_failure(const Program& program, const RetestArguments& arguments) {
  std::error_code error;
  if (RealSetup::is_saved_in(arguments.run))
    return Error{Errc::kInvalid,
                 arguments.run + " is a run of real processes; repeat it with real"};
  const fs::path shrunk = fs::path(arguments.run) / "shrunk.json";
  Result<scenarios::RunFile> file =
      load_run_as_test(program, fs::exists(shrunk, error) ? shrunk.string() : arguments.run);
  if (!file) return file;
  const auto verdict = reports::seed_verdict_named(file->verdict);
  if (!verdict || !reports::is_failure(*verdict))
    return Error{Errc::kInvalid,
                 arguments.run + " records no failure, so there is nothing to retest"};
  if (arguments.plant) file->plant = *arguments.plant == "none" ? "" : *arguments.plant;
  if (file->is_edited) file->neighbours.reset();
  if (const Status plant = switch_plant_on(file->plant); !plant) return plant.error();
  return file;
}

std::string word_of(Answer answer) {
  return answer == Answer::kFixed        ? "fixed"
         : answer == Answer::kStillFails ? "not fixed"
                                         : "unproven";
}

std::string ending_text(reports::Retest::Ending ending) {
  using Ending = reports::Retest::Ending;
  switch (ending) {
    case Ending::kPass: return "passes";
    case Ending::kSameFailure: return "fails";
    case Ending::kOtherFailure: return "fails in another way";
    default: return "has no verdict";
  }
}

void print_retest(const std::string& identity, const reports::Retest& found) {
  print_text("%s\n", reports::plain(identity).c_str());
  if (!found.program.empty()) print_text("tested %s\n", found.program.c_str());
  for (std::size_t i = 0; i < found.own.size(); ++i)
    print_text("the %s run %s\n", i == 0 ? "saved" : "whole", ending_text(found.own[i]).c_str());
  for (const std::string& other : found.other_failures)
    print_text("another failure: %s\n", reports::plain(other).c_str());
  print_text("%s: %s\n", word_of(found.answer()).c_str(), found.describe().c_str());
  if (found.answer() != Answer::kUnproven) return;
  print_text(
      "%s\n",
      found.crash_points ? "To check all points, run plumbline crash again, with a ledger."
      : found.saved.whole == 0
          ? "To get counts, shrink the run with a build in which it fails."
          : "Try more --neighbours, or another seed of this failure, or run the campaign again.");
}

void print_retest_json(const std::string& identity, const reports::Retest& found) {
  std::vector<std::string> own;
  for (const auto ending : found.own) own.push_back(ending_text(ending));
  print_json({{"identity", identity},
              {"program", found.program},
              {"answer", word_of(found.answer())},
              {"sentence", found.describe()},
              {"runs", own},
              {"saved", {{"failed", found.saved.part}, {"runs", found.saved.whole}}},
              {"now", {{"failed", found.now().part}, {"runs", found.now().whole}}},
              {"other_failures", found.other_failures}});
}

// git bisect takes each status from 1 to 124 for a bad commit. So a run that this build cannot even
// read has no answer either.
Exit run_retest(const Program& program, RetestArguments arguments) {
  const Result<scenarios::RunFile> file = load_failure(program, arguments);
  if (!file) return fail_with(Exit::kNoAnswer, file.error().detail);
  catch_interrupts();
  arguments.options.must_stop = interrupted;
  const reports::Retest found = scenarios::retest(program.systems, *file, arguments.options);
  if (interrupted()) return Exit::kInterrupted;
  const std::string identity =
      file->identity.empty() ? file->verdict + ", " + file->property : file->identity;
  (arguments.format == "json" ? print_retest_json : print_retest)(identity, found);
  if (found.answer() == Answer::kUnproven) return Exit::kNoAnswer;
  return found.answer() == Answer::kFixed ? Exit::kPassed : Exit::kViolation;
}

}  // namespace

void add_retest(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<RetestArguments>();
  CLI::App* command = app.add_subcommand(
      "retest", "Tell whether a failure is fixed: run it, and its faults under other seeds");
  command->add_option("RUN", arguments->run, "directory of a run, or a run file")->required();
  command
      ->add_option("--neighbours", arguments->options.neighbours,
                   "number of other seeds (default: as many as when it was saved, at least 20)")
      ->check(CLI::Range(1, 10'000));
  command->add_option("--jobs", arguments->options.jobs, "number of runs at the same time")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  if (program.systems.first().program) {
    command->add_option_function<std::string>(
        "--plant", [arguments](const std::string& id) { arguments->plant = id; },
        "this injected bug, or none, in place of the one that the run had");
  }
  add_format_option(*command, arguments->format);
  command->callback([arguments, &program] { program.exit = run_retest(program, *arguments); });
}

}  // namespace plumbline::cli
