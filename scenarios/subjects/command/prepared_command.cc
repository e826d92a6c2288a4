#include "scenarios/subjects/command/prepared_command.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/subjects/command/crash_points/ruins.h"
#include "scenarios/subjects/command/crash_points/saved_case.h"
#include "scenarios/subjects/command/test_reports.h"
#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/common/failures/failure.h"
#include "scenarios/subjects/common/settle.h"
#include "scenarios/subjects/script/simulated/variables.h"
#include "sim/disk/journal.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::commands {
namespace {

constexpr std::size_t kCallsMax = 1'000'000;
constexpr std::uint64_t kDiskBytes = std::uint64_t{1} << 30;
constexpr Duration kRebootTime = seconds(10);
// The trial of a test program only has to load its files.
constexpr Duration kTrialOfTest = seconds(1);

// The shell has these statuses for a program that it cannot start, or that is missing.
bool does_not_start(const Outcome& outcome) {
  return outcome.end && !outcome.end->by_signal &&
         (outcome.end->code == 126 || outcome.end->code == 127);
}

// In a pipe or a list, the status of a missing program is lost, and only the shell's message shows
// it. A script that the line calls may look for optional programs, so those do not count.
bool lacks_program(const Errand& errand, const Outcome& outcome) {
  std::istringstream lines(outcome.log);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("/bin/sh: ") || !line.ends_with("not found")) continue;
    line.erase(line.rfind(": "));
    if (errand.line.find(line.substr(line.rfind(' ') + 1)) != std::string::npos) return true;
  }
  return false;
}

}  // namespace

Error PreparedCommand::refuse(Errand errand, const std::string& what, const Outcome& outcome,
                              const std::string& advice) {
  failed_ = std::move(errand);
  std::string text = what + ", with " + outcome.ending();
  if (outcome.end && !advice.empty()) text += "; " + advice;
  if (outcome.stopped && outcome.stopped->kind != "hang")
    text = "cannot run: " + outcome.stopped->text;
  // The shell does not find the interpreter of such a script.
  if (outcome.log.find('\r') != std::string::npos || does_not_start(outcome))
    text += "\nif a script has Windows line ends, convert it with dos2unix";
  text += programs::paragraph_of(outcome.stacks);
  const std::string output = programs::last_lines_of(outcome.log);
  if (!output.empty()) text += "\nits last output:\n" + output.substr(0, output.size() - 1);
  return {Errc::kInvalid, outcome.remarks.explain(text)};
}

PreparedCommand::PreparedCommand(const scenarios::Scenario& scenario)
    : scenario_(scenario), spec_(*scenario_.program->server) {
  const scenarios::ProgramSpec& program = *scenario_.program;
  hosts_ = {.servers = 1,
            .folder = program.shown_as.empty() ? program.folder : program.shown_as,
            .environment = servers::variables_of_runtimes(program),
            .view = inputs::view_of(program.folder, program.shown_as),
            .runs_to_an_end = true,
            .secrets = programs::secrets_of(program)};
  for (const std::string& one : hosts_.environment) {
    if (inputs::name_of_variable(one) != "HOST_FOLDERS") continue;
    std::istringstream words(one.substr(one.find('=') + 1));
    for (std::string word; words >> word;) hosts_.host_folders.push_back(word);
  }
  if (!spec_.crash) build_folders_ = prepare_for_runners(program.command.front(), hosts_);
  inputs_ = programs::settings_of(scenario_);
}

sim::Options PreparedCommand::options_for(const std::string& errand) const {
  scenarios::Scenario plain;
  plain.clock = {0, 0};
  plain.disk.file_system = scenario_.disk.file_system;
  sim::Options options = scenarios::sim_options({.scenario = plain, .seed = hash_name(errand)});
  options.disk.capacity_bytes = kDiskBytes;
  options.trace.keep = sim::TraceMemory::Keep::kNothing;
  return options;
}

Outcome PreparedCommand::run(Errand errand, inputs::Inputs* inputs) const {
  const sim::Options options = options_for(errand.name);
  return run_errand(options, hosts_, std::move(errand), inputs);
}

Errand PreparedCommand::work() const {
  return {"work", scenario_.program->command.front(), setup_.disk,
          milliseconds(scenario_.duration_ms), setup_.ended - TrueTime{}};
}

Errand PreparedCommand::check(const sim::DiskState& disk, std::string printed) const {
  const Duration before = (setup_.ended - TrueTime{}) + (work_.ended - TrueTime{}) + kRebootTime;
  return {"check",
          spec_.check,
          std::make_shared<sim::DiskState>(copy_with_cache(disk)),
          milliseconds(scenario_.duration_ms),
          before,
          std::move(printed)};
}

Errand PreparedCommand::check(const sim::DiskState& disk, const crash::CallLog& log,
                              std::size_t point) const {
  Errand errand = check(disk, work_.output.substr(0, log.points()[point].acks));
  if (&log != log_.get())
    errand.clock_ahead = errand.clock_ahead + (log.points().back().at - TrueTime{}) + kRebootTime;
  return errand;
}

// Programs write beside their sources, so the current folder is on the disk too, if Linux allows.
Status PreparedCommand::run_setup() {
  const Errand setup{"setup", spec_.setup, nullptr, milliseconds(scenario_.duration_ms)};
  const std::vector<std::string> given = hosts_.host_folders;
  hosts_.host_folders.append_range(build_folders_);
  hosts_.host_folders.push_back(hosts_.folder);
  setup_ = run(setup, &inputs_);
  if (setup_.stopped && setup_.stopped->kind == "cannot-start") {
    hosts_.host_folders = given;
    setup_ = run(setup, &inputs_);
  }
  if (!setup_.has_succeeded()) return refuse(setup, "the setup fails", setup_, "");
  auto durable = std::make_shared<sim::DiskState>(setup_.disk->copy());
  durable->journal()->write_back(*durable, /*is_everything=*/true);
  setup_.disk = std::move(durable);
  return {};
}

Outcome PreparedCommand::record(Errand errand, crash::CallLog& log,
                                std::optional<std::uint64_t> acks, inputs::Inputs* inputs) const {
  errand.names_callers = log.wants_callers();
  errand.before_call = [&](const sim::FileCall& call, const sim::Simulation& simulation,
                           std::uint64_t printed) {
    return log.note_call(call, simulation.disk(kHostNode), simulation.now(),
                         acks.value_or(printed)) &&
           log.calls().size() <= kCallsMax;
  };
  Outcome outcome = run(std::move(errand), inputs);
  if (outcome.disk)
    log.note_end(*outcome.disk, outcome.ended, acks.value_or(outcome.output.size()));
  return outcome;
}

Status PreparedCommand::record_work() {
  const auto run_work = [this](crash::CallLog& log) {
    const bool is_first = log.points().empty();
    Outcome outcome = record(work(), log, std::nullopt, is_first ? &inputs_ : nullptr);
    if (is_first) work_ = std::move(outcome);
  };
  std::set<std::size_t> saved;
  if (!spec_.crash->points.empty()) saved.insert(spec_.crash->points.front().calls);
  log_ = std::make_shared<crash::CallLog>(run_work, crash::kPagesOfWork, saved);
  if (log_->calls().size() > kCallsMax)
    return Error{Errc::kInvalid, "the work changes files more than 1,000,000 times; shorten it"};
  if (!work_.has_succeeded()) return refuse(work(), "the work fails without any fault", work_, "");
  if (lacks_program(work(), work_))
    return refuse(work(), "the work ends although one of its programs is missing", work_, "");
  if (!log_->calls().empty()) return {};
  return Error{
      Errc::kInvalid,
      "the work changes no file, so there is nothing to check; let it write to $DATA or to "
      "the current folder, not to $TMPDIR or /dev/shm"};
}

Status PreparedCommand::try_check(std::size_t point, const char* advice) {
  const std::shared_ptr<const sim::DiskState> disk = point == 0 ? setup_.disk : work_.disk;
  const Errand errand = check(crash::crash_copy(*disk, {}).disk, point == 0 ? "" : work_.output);
  const Outcome outcome = run(errand, &inputs_);
  if (outcome.has_succeeded() && lacks_program(errand, outcome))
    return refuse(errand, "the check ends although one of its programs is missing", outcome, "");
  if (outcome.has_succeeded()) return {};
  return refuse(errand,
                point == 0 ? "the check fails before the work has begun"
                           : "the check fails after the whole work, without any fault",
                outcome, advice);
}

void PreparedCommand::find_cautions() {
  const auto is_wrong = [this](const sim::DiskState& disk) {
    Errand errand = check(disk, work_.output);
    errand.may_last = true;
    return !run(std::move(errand), &inputs_).has_succeeded();
  };
  if (!is_wrong(*setup_.disk)) {
    if (crash::rejects_a_ruin(*setup_.disk, crash::crash_copy(*work_.disk, {}).disk, is_wrong)) {
      cautions_.emplace_back(
          "the check also passes if the whole work is lost, so it judges atomicity, but not "
          "durability; for that, let the work print what is durable, and compare with it");
    } else {
      gaps_.push_back({scenarios::Gap::Kind::kBlindCheck,
                       "the check cannot fail: it also passes if the files of the work are lost, "
                       "empty or full of garbage; let it read them, and fail by its exit status"});
    }
  }
  if (std::ranges::count(work_.output, '\n') > 1 && log_->points().rbegin()[1].acks == 0) {
    cautions_.emplace_back(
        "the work has printed nothing before its last change of a file; if its output waits in a "
        "buffer, flush it after each line");
  }
}

Status PreparedCommand::run_preflight() {
  if (const Status set_up = run_setup(); !set_up) return set_up;
  if (spec_.crash) {
    Status good = record_work();
    if (spec_.crash->is_second_run) return good;
    if (good) good = try_check(log_->calls().size(), "correct the check or the work");
    if (good) good = try_check(0, "let it accept that state, or create the files in --setup");
    if (good) find_cautions();
    return good;
  }
  Errand trial = work();
  trial.limit = std::min(trial.limit, kTrialOfTest);
  trial.may_last = true;
  hosts_.on_burst = [this] { ++bursts_; };
  Outcome outcome = run(trial, &inputs_);
  // It may still build its test, which the seeds should not repeat.
  if (outcome.is_over_time && bursts_ == 0 && !build_folders_.empty()) {
    trial.limit = work().limit;
    outcome = run(trial, &inputs_);
  }
  hosts_.on_burst = {};
  if (outcome.has_succeeded() && lacks_program(trial, outcome))
    return refuse(trial, "the command ends although one of its programs is missing", outcome, "");
  const bool starts = outcome.end ? !does_not_start(outcome) : outcome.stopped->kind == "hang";
  return starts ? Status() : refuse(trial, "the command does not start", outcome, "");
}

std::shared_ptr<crash::CallLog> PreparedCommand::calls_of_recovery(
    const scenarios::CrashPoint& point) {
  std::weak_ptr<crash::CallLog>& known = recoveries_[{point.calls, point.disk}];
  if (!known.expired()) return known.lock();
  const std::optional<crash::CrashedDisk> crashed = crash::crash_at(*log_, point);
  if (!crashed) return nullptr;
  const std::uint64_t acks = log_->points()[point.calls].acks;
  const auto passes = std::make_shared<bool>();
  const auto recover = [this, errand = check(crashed->disk, *log_, point.calls), acks,
                        passes](crash::CallLog& log) {
    *passes = record(errand, log, acks, nullptr).has_succeeded();
  };
  auto log = std::make_shared<crash::CallLog>(recover, crash::kPagesOfRecovery);
  if (!*passes) return nullptr;
  known = log;
  return log;
}

scenarios::CrashSeed PreparedCommand::draw(std::uint64_t seed, bool fails_calls) {
  const auto recover = std::bind_front(&PreparedCommand::calls_of_recovery, this);
  return plans_.try_emplace(fails_calls, log_, hosts_.folder, fails_calls, recover)
      .first->second.draw(seed);
}

void PreparedCommand::find_saved_case(scenarios::CrashSpec& saved) {
  using harness::quote_for_shell;
  const auto fails = [this](const std::vector<scenarios::CrashPoint>& points, crash::CallLog& log) {
    const std::optional<crash::CrashedDisk> crashed = crash::crash_at(log, points.back());
    return crashed && !run(check(crashed->disk, log, points.back().calls)).has_succeeded();
  };
  const std::string search =
      "plumbline crash" + (spec_.setup.empty() ? "" : " --setup " + quote_for_shell(spec_.setup)) +
      " --run " + quote_for_shell(scenario_.program->command.front()) + " --check " +
      quote_for_shell(spec_.check) + (saved.fails_calls ? " --fail-calls" : "") +
      (scenario_.disk.file_system == scenarios::FileSystem::kPosix ? " --file-system posix" : "");
  crash::find_saved_case(
      {log_, hosts_.folder, std::bind_front(&PreparedCommand::calls_of_recovery, this), fails,
       search},
      saved);
}

}  // namespace plumbline::commands
