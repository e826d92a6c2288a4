#include "scenarios/cli/real_shrink.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "real/asio/clock.h"
#include "reports/text.h"
#include "scenarios/cli/real_setup.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/processes/real_run.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/spec/scenario_file.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

// A real run does not repeat itself, so one pass does not show that a fault is needed.
constexpr int kTriesOfCandidate = 3;
constexpr int kTriesOfResult = 5;

class RealShrinker {
 public:
  RealShrinker(const scenarios::Systems& systems, RealSetup setup, scenarios::RunFile file,
               const std::string& folder)
      : systems_(systems),
        setup_(std::move(setup)),
        smallest_(std::move(file)),
        kept_(fs::path(folder) / "shrunk"),
        trial_(fs::path(folder) / "trial") {}

  // Removes runs of faults of half the length each time, down to single ones.
  void remove_faults(std::uint64_t seconds_max) {
    real::AsioClock clock;
    const std::vector<scenarios::Fault>& faults = smallest_.scenario.faults;
    for (auto length = std::ssize(faults); length > 0; length /= 2) {
      for (std::ptrdiff_t at = 0; at < std::ssize(faults);) {
        if (std::cmp_greater_equal(clock.now().ns / seconds(1).ns, seconds_max)) return;
        scenarios::RunFile fewer = smallest_;
        const auto first = fewer.scenario.faults.begin() + at;
        fewer.scenario.faults.erase(first, first + std::min(length, std::ssize(faults) - at));
        if (fails_sometimes(fewer)) {
          smallest_ = fewer;
        } else {
          at += length;
        }
      }
    }
  }

  // Of new runs, because those that chose the faults were selected for failing.
  int count_failures() {
    int failures = 0;
    for (int i = 0; i < kTriesOfResult; ++i) failures += fails(smallest_) ? 1 : 0;
    return failures;
  }

  const scenarios::RunFile& smallest() const { return smallest_; }
  const Status& status() const { return status_; }
  const std::string& page() const { return page_; }

 private:
  bool fails_sometimes(const scenarios::RunFile& file) {
    if (file.scenario.faults.empty() && std::exchange(has_tried_none_, true)) return false;
    for (int i = 0; i < kTriesOfCandidate; ++i) {
      if (fails(file)) return true;
    }
    return false;
  }

  bool fails(const scenarios::RunFile& file) {
    if (!status_ || interrupted()) return false;
    std::error_code ignored;
    fs::remove_all(trial_, ignored);
    const std::optional<scenarios::RunResult> result = run_once(file);
    const bool has_failed =
        result && name_of(result->verdict) == file.verdict && result->property == file.property;
    if (has_failed) keep(file, *result);
    if (!result) return false;
    fs::remove_all(trial_, ignored);
    print_note("%s: %s\n", reports::counted(file.scenario.faults.size(), "fault").c_str(),
               name_of(result->verdict));
    return has_failed;
  }

  std::optional<scenarios::RunResult> run_once(const scenarios::RunFile& file) {
    scenarios::System system = systems_.of(file.scenario);
    harness::ProcessClusterOptions options = setup_.cluster_options(system, trial_);
    options.seed = file.seed;
    options.plant = file.plant;
    harness::RealRun run(file.scenario, options);
    status_ = run.run(interrupted, {});
    return status_ ? std::optional(run.judge()) : std::nullopt;
  }

  void keep(scenarios::RunFile file, const scenarios::RunResult& result) {
    std::error_code ignored;
    fs::remove_all(kept_, ignored);
    fs::rename(trial_, kept_, ignored);
    file.replay = reports::check_command(systems_.program(), (kept_ / "history.jsonl").string(),
                                         result.checked.options);
    status_ = scenarios::write_run_directory(kept_, file, result, nullptr);
    if (status_) status_ = setup_.save(kept_);
    page_ = write_run_page(kept_);
  }

  const scenarios::Systems& systems_;
  const RealSetup setup_;
  scenarios::RunFile smallest_;
  const fs::path kept_;
  const fs::path trial_;
  bool has_tried_none_ = false;
  std::string page_;
  Status status_;
};

Exit refuse_shrink(const Error& error) {
  complain(error.detail);
  return error.code == Errc::kIo ? Exit::kInfrastructure : Exit::kUsage;
}

void print_shrunk(const RealShrink& arguments, const RealShrinker& shrinker, std::size_t before,
                  int failures) {
  const scenarios::RunFile& left = shrinker.smallest();
  if (arguments.prints_json) {
    return print_json({{"before", {{"faults", before}}},
                       {"after", {{"faults", left.scenario.faults.size()}}},
                       {"failures", failures},
                       {"tries", kTriesOfResult},
                       {"verdict", left.verdict},
                       {"property", left.property},
                       {"file", arguments.out},
                       {"report", shrinker.page()}});
  }
  const std::string text = fmt::format(
      "{} -> {}; the rest fails in {} of {} runs\n{}, {}\nscenario: {}\n",
      reports::counted(before, "fault"), reports::counted(left.scenario.faults.size(), "fault"),
      failures, kTriesOfResult, left.verdict, left.property, arguments.out);
  print_text("%s", text.c_str());
  if (!shrinker.page().empty()) print_text("report: %s\n", shrinker.page().c_str());
}

}  // namespace

Exit shrink_real_run(const Program& own, const RealShrink& arguments) {
  Result<RealSetup> setup = RealSetup::load(arguments.folder);
  if (!setup) return refuse_shrink(setup.error());
  const Result<scenarios::Systems> systems = setup->open(own.systems);
  if (!systems) return refuse_shrink(systems.error());
  const auto file = load_run_argument({*systems, "", own.exit, {}}, arguments.folder);
  if (!file) return refuse_shrink(file.error());
  if (file->verdict == "pass" || file->scenario.faults.empty()) {
    return fail_with(Exit::kNothingRan,
                     "this real run has passed or has no faults, so there is nothing to shrink");
  }
  catch_interrupts();
  RealShrinker shrinker(*systems, *setup, *file, arguments.folder);
  shrinker.remove_faults(arguments.seconds_max);
  const int failures = shrinker.count_failures();
  Status done = shrinker.status();
  if (done) done = replace_file(arguments.out, scenarios::to_json(shrinker.smallest().scenario));
  if (!done) return refuse_shrink(done.error());
  if (interrupted()) return Exit::kInterrupted;
  print_shrunk(arguments, shrinker, file->scenario.faults.size(), failures);
  return shrinker.page().empty() ? Exit::kNothingRan : Exit::kPassed;
}

}  // namespace plumbline::cli
