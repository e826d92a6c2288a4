#include "scenarios/subjects/command/command_cluster.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "reports/text.h"
#include "scenarios/nemesis/nemesis.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/preflight.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/subjects/command/test_reports.h"
#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/common/failures/failure.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/simulated_code.h"

namespace plumbline::commands {
namespace {

using scenarios::RunResult;
using scenarios::RunVerdict;

constexpr trace::Kind kStartEnds{"command.start_ends",
                                 "the start of the preflight ends; the seed decides from here on"};
// A program may retry a failed call for ever.
constexpr Duration kRetriesMax = seconds(30);

// Each needs a parked world, so at most eight occur. They include the first and the last.
std::uint64_t burst_for(std::uint64_t seed, std::uint64_t bursts) {
  const std::uint64_t count = std::min<std::uint64_t>(bursts, 8);
  return count == 1 ? 0 : mix(seed) % count * (bursts - 1) / (count - 1);
}

Errand errand_of_preflight(const PreparedCommand& command) {
  return command.failed_errand().value_or(command.work());
}

sim::Options options_of(const scenarios::Scenario& scenario, const PreparedCommand& command,
                        sim::Options given) {
  if (!scenario.has_crash_points() && !is_preflight(scenario)) return given;
  sim::Options options =
      command.options_for(is_preflight(scenario) ? errand_of_preflight(command).name
                          : scenario.program->server->crash->fails_calls ? "work"
                                                                         : "check");
  options.trace = given.trace;
  return options;
}

sim::DiskState without_unsynced(const sim::DiskState& disk) {
  sim::CrashCase all{.changes_from = 0};
  for (const auto& file : disk.files()) all.files.push_back({file->id()});
  return crash::crash_copy(disk, all).disk;
}

// ": one | two | three"
std::string last_lines_in_one(const std::string& log) {
  constexpr std::ptrdiff_t kLinesMax = 3;
  std::vector<std::string_view> lines = reports::lines_of(log);
  std::erase(lines, "");
  std::string text;
  for (auto line = lines.end() - std::min(std::ssize(lines), kLinesMax); line != lines.end();
       ++line)
    text += (text.empty() ? ": " : " | ") + reports::shortened(*line, 100);
  return text;
}

const char* property_of(const scenarios::CrashSpec& crash) {
  return crash.fails_calls ? "error-handling" : "crash-consistency";
}

void judge_ending(const Outcome& outcome, RunResult& result) {
  programs::Stopped stopped =
      outcome.end ? programs::Stopped{"exit", outcome.end->text()} : *outcome.stopped;
  stopped.stacks = outcome.stacks;
  programs::judge_failure(programs::failure_of("the command", stopped, outcome.log), result);
}

}  // namespace

CommandCluster::CommandCluster(const scenarios::System& system, const scenarios::Scenario& scenario,
                               sim::Options options, std::shared_ptr<PreparedCommand> command)
    : SimCluster(system, scenario, options_of(scenario, *command, std::move(options))),
      command_(std::move(command)) {
  recorder().umpire() = nullptr;
}

// The host uses members of this class, which end before the simulation does.
CommandCluster::~CommandCluster() {
  simulation().set_after_event({});
  host_.reset();
}

bool CommandCluster::take_over_phases(scenarios::Nemesis& nemesis,
                                      const std::function<void()>& end_faults) {
  nemesis_ = &nemesis;
  end_faults_ = end_faults;
  return true;
}

bool CommandCluster::can(scenarios::FaultKind kind) const {
  return kind == scenarios::FaultKind::kPreempt && !scenario().has_crash_points();
}

void CommandCluster::start_everything() {
  hosts::Options options = command_->hosts();
  options.shares_past = true;
  options.cores = core_order();
  options.on_core = [this](NodeId host, const programs::CoreFile& core) {
    note_core({simulation().name(host), now(), core});
  };
  // A case runs only a part of the programs, so it cannot tell which assertions are never reached.
  // Those of a check decide whether it fails.
  options.on_record = [this](NodeId host, std::string_view line) {
    if (!scenario().has_crash_points() || (!crashed_ && assertions::may_be_failure(line)))
      tally_.take(host, line);
  };
  if (scenario().on_hosts().shares_boot && command_->bursts() > 0) {
    share_start(options);
  } else {
    nemesis_->arm();
  }
  host_.emplace(simulation(), std::move(options),
                scenario().has_crash_points() && crash().fails_calls);
  const auto end = std::bind_front(&CommandCluster::end_with, this);
  if (is_preflight(scenario())) return host_->begin(errand_of_preflight(*command_), end);
  if (!scenario().has_crash_points()) return host_->begin(command_->work(), end);
  if (!crash().is_drawn()) return give_up("the work has fewer cases than the number of this seed");
  if (!crash().missing.empty()) return give_up(crash().missing);
  if (crash().failing_call) {
    fail_call();
  } else {
    check_power_loss();
  }
}

// Before its first thread, a runtime may load its libraries for seconds. So the run has the seed
// and the settings of the preflight up to a drawn burst of threads, and can begin at that snapshot.
void CommandCluster::share_start(hosts::Options& options) {
  const sim::Options preflight = command_->options_for(command_->work().name);
  simulation().take_settings(preflight);
  random().continue_with(preflight.seed);
  options.first_seed = preflight.seed;
  options.on_burst = [this, left = 1 + burst_for(random().seed(), command_->bursts())]() mutable {
    if (--left != 0) return;
    host_->hosts()->park();
    simulation().tell(kStartEnds);
    simulation().take_settings(scenarios::sim_options({.scenario = scenario()}));
    random().continue_with(random().seed());
    nemesis_->arm();
    host_->hosts()->reseed();
  };
}

std::unique_ptr<hosts::Process> CommandCluster::execute(NodeId /*node*/, const std::string& line,
                                                        TakeOutput take_output) {
  hosts::Launch launch = CommandHost::launch_of("exec", line);
  launch.on_log = std::move(take_output);
  return booted().launch(std::move(launch));
}

void CommandCluster::check_power_loss() {
  const std::vector<scenarios::CrashPoint>& points = crash().points;
  log_ =
      points.size() == 1 ? command_->calls_of_work() : command_->calls_of_recovery(points.front());
  if (log_) crashed_ = crash::crash_at(*log_, points.back());
  if (!crashed_) return give_up("the program no longer leaves this disk, or does not repeat");
  Errand check = command_->check(crashed_->disk, *log_, points.back().calls);
  printed_ = *check.printed;
  host_->begin(std::move(check), std::bind_front(&CommandCluster::end_with, this));
}

void CommandCluster::fail_call() {
  const crash::CallLog& recorded = *command_->calls_of_work();
  if (*crash().failing_call >= std::ssize(recorded.calls()))
    return give_up("the work no longer makes this call");
  Errand work = command_->work();
  work.failure = {static_cast<sim::CallFailure::Kind>(crash().failure.value_or(0)),
                  recorded.calls()[*crash().failing_call].number};
  work.limit = std::min(work.limit, (recorded.points().back().at - TrueTime{}) + kRetriesMax);
  work.may_last = true;
  log_ = std::make_shared<crash::CallLog>();
  work.before_call = [this](const sim::FileCall& call, const sim::Simulation&,
                            std::uint64_t printed) {
    return log_->note_call(call, simulation().disk(kHostNode), now(), printed);
  };
  host_->begin(std::move(work), [this](Outcome outcome) {
    log_->note_end(*outcome.disk, outcome.ended, outcome.output.size());
    printed_ = outcome.output;
    // The supervisor has ended, so nothing can be checked.
    if (outcome.stopped && !outcome.is_over_time) return end_with(std::move(outcome));
    if (*crash().failing_call >= std::ssize(log_->calls()))
      return give_up("the work does not repeat");
    using enum crash::Afterwards;
    add_disk(kRestart, crash::crash_copy(*outcome.disk, {}).disk);
    if (outcome.cached_disk) add_disk(kRestartFromCache, copy_with_cache(*outcome.cached_disk));
    add_disk(kLossOfPower, without_unsynced(*outcome.disk));
    check_next_disk();
  });
}

void CommandCluster::add_disk(crash::Afterwards afterwards, sim::DiskState disk) {
  disk.wipe("tmp/");  // the check writes there
  if (seen_.insert(sim::hash_files(disk)).second) disks_.emplace_back(afterwards, std::move(disk));
}

void CommandCluster::check_next_disk() {
  afterwards_ = disks_.front().first;
  crashed_ = {std::move(disks_.front().second)};
  disks_.pop_front();
  host_->begin(command_->check(crashed_->disk, printed_), [this](Outcome check) {
    if (afterwards_ == crash::Afterwards::kRestartFromCache)
      add_disk(crash::Afterwards::kLossAfterRecovery, without_unsynced(*check.disk));
    if (disks_.empty() || !check.has_succeeded()) {
      end_with(std::move(check));
    } else {
      check_next_disk();
    }
  });
}

void CommandCluster::end_with(Outcome outcome) {
  last_ = std::move(outcome);
  end_faults_();
}

void CommandCluster::give_up(std::string reason) {
  untested_ = std::move(reason);
  end_faults_();
}

void CommandCluster::add_to(RunResult& result) const {
  const sim::OutsideScope outside;
  inputs::Inputs all =
      host_ && host_->hosts() != nullptr ? host_->hosts()->inputs() : inputs::Inputs();
  all.insert(command_->inputs().begin(), command_->inputs().end());
  result.inputs = inputs::named_from(scenario().program->folder, all);
  result.has_all_inputs = true;
  result.checks = {scenario().has_crash_points() ? property_of(crash()) : "exit status 0"};
  if (host_ && host_->hosts() != nullptr) result.logs = host_->hosts()->outputs();
}

void CommandCluster::revise_verdict(RunResult& result) const {
  if (!last_) {
    return programs::replace_verdict(
        result, RunVerdict::kIndeterminate, "vacuous",
        untested_.empty() ? "the run reached the limit of events; shorten it" : untested_);
  }
  result.cautions = command_->cautions();
  if (crashed_ ? last_->has_succeeded() : last_->has_exited_with_0()) {
    programs::replace_verdict(result, RunVerdict::kPass, "", "");
    result.gaps = command_->gaps();
    // A pipe into tee hides the status of a test runner, but not its report.
    if (!scenario().has_crash_points()) judge_failed_tests(*last_, *command_->work().disk, result);
    return tally_.add_doubts(result);
  }
  const bool is_judged = crashed_ && (last_->end || last_->stopped->kind == "hang");
  if (is_judged) {
    judge_check(result);
  } else {
    judge_test(result);
  }
  last_->remarks.add_to(result);
  tally_.add_doubts(result);
}

void CommandCluster::judge_test(RunResult& result) const {
  judge_ending(*last_, result);
  if (result.verdict == RunVerdict::kCrash && !scenario().has_crash_points() &&
      !is_preflight(scenario()))
    judge_failed_tests(*last_, *command_->work().disk, result);
  if (result.verdict == RunVerdict::kCrash && last_->end)
    programs::identify_by_message(last_->end->code, last_->log, result);
  result.failed_node = scenarios::name_of(kHostNode);
}

void CommandCluster::judge_check(RunResult& result) const {
  judge_ending(*last_, result);
  const std::string detail = programs::detail_of_symptom(result);
  const std::string property = property_of(crash());
  const auto is_known = [&](const std::string& cause) {
    return programs::is_known_cause(scenario(), property, scenarios::with_detail(cause, detail));
  };
  const crash::Finding found = crash().is_second_run ? crash::Finding() : explain(is_known);
  crash_json_ = found.json;
  if (!crash().is_second_run) steps_json_ = crash::to_json(real_steps(found.blamed));
  const programs::Failure failure{
      RunVerdict::kViolation,
      property,
      "the check fails " + found.sentence + " The check ends with " + last_->ending() +
          last_lines_in_one(last_->log),
      scenarios::name_of(kHostNode),
      programs::last_lines_of(last_->log),
      last_->end ? programs::stacks_of_end(last_->stacks, last_->log) : last_->stacks};
  programs::judge_failure(failure, result);
  result.cause = scenarios::with_detail(found.cause, detail);
  programs::show_callers(found.callers, result);
}

crash::Finding CommandCluster::explain(const crash::IsKnown& is_known) const {
  const std::string& folder = command_->hosts().folder;
  if (crash().failing_call) {
    // Up to that call, the work is the recorded one.
    crash::CallLog& recorded = *command_->calls_of_work();
    if (!is_known(crash::name_of_failed_call(log_->calls()[*crash().failing_call], folder)))
      recorded.name_callers(*crash().failing_call + 1);
    log_->set_caller(*crash().failing_call, recorded.calls()[*crash().failing_call].caller);
    return crash::explain_failed_call(
        *log_, *crash().failing_call,
        static_cast<sim::CallFailure::Kind>(crash().failure.value_or(0)), afterwards_, folder);
  }
  const auto is_wrong = [this](const sim::DiskState& disk, std::size_t at) {
    return !command_->run(command_->check(disk, *log_, at)).has_succeeded();
  };
  return crash::explain_power_loss(*log_, crash().points.back().calls, *crashed_, is_wrong,
                                   is_known,
                                   /*is_recovery=*/crash().points.size() > 1, folder);
}

crash::RealSteps CommandCluster::real_steps(const crash::Cause& cause) const {
  const std::string& folder = command_->hosts().folder;
  if (crash().failing_call) {
    return crash::steps_of_failed_call(
        *log_, *crash().failing_call,
        static_cast<sim::CallFailure::Kind>(crash().failure.value_or(0)), afterwards_, folder);
  }
  if (crash().points.size() > 1) return {"needs a second loss of power, in the recovery"};
  return crash::steps_of_power_loss(*log_, crash().points.front().calls, crashed_->lost, cause,
                                    printed_, folder);
}

std::map<std::string, std::string> CommandCluster::further_files() const {
  std::map<std::string, std::string> files = {{"nodes/n1.log", last_ ? last_->log : host_->log()}};
  if (crashed_) files["printed.txt"] = inputs::masked(printed_);
  if (!crash_json_.empty()) files[crash::kCrashFile] = crash_json_;
  if (!steps_json_.empty()) files[crash::kStepsFile] = steps_json_;
  if (last_) last_->remarks.add_file(files);
  return files;
}

}  // namespace plumbline::commands
