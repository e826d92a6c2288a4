// The part of ServerCluster that takes the verdict of its script's run.

#include <algorithm>
#include <functional>
#include <iterator>

#include "scenarios/run/temporary_folder.h"
#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/script/command_run.h"
#include "scenarios/subjects/script/simulated/server_cluster.h"
#include "sim/linux/inputs/inputs.h"
#include "sim/linux/inputs/variables.h"
#include "sim/simulated_code.h"

namespace plumbline::servers {

using scenarios::RunResult;
using scenarios::RunVerdict;

void ServerCluster::after_event(NodeId node) {
  if (!nodes_state_.contains(node)) return;
  if (std::ranges::none_of(nodes(), [this](NodeId one) { return simulation().is_up(one); }))
    script_clients_.all_dead_since = now();
}

std::string ServerCluster::describe(NodeId node) const {
  if (has_halted(node)) return "halted";
  return leader() == node ? "leader" : script_->role_of(node);
}

// With the clients of a script, judge_by_script() checks the history.
checker::CheckResult ServerCluster::check_history(const checker::CheckOptions& options) const {
  return failure() || has_script_clients() ? checker::CheckResult()
                                           : SimCluster::check_history(options);
}

void ServerCluster::revise_faults(RunResult& result) const {
  if (run_) run_->count_evidence(result);
  for (scenarios::FaultPeriod& period : result.fault_periods) {
    if (crash_texts_.contains(period.fault.id)) period.met = {crash_texts_.at(period.fault.id)};
  }
}

// The script's check judges a history that is complete, so it runs on the machine.
Result<harness::ProcessEnd> ServerCluster::run_own_check(const scenarios::TemporaryFolder& folder,
                                                         harness::ChildOptions command) const {
  for (std::string& word : command.arguments) word = server_->hosts.view.with_real_paths(word);
  // Otherwise it could keep state from one seed to the next.
  command.only_writable_folder = *folder.path();
  command.environment = inputs::overridden(command.environment, {"TMPDIR=" + *folder.path()});
  const auto child = harness::ChildProcess::start(command);
  if (!child) return child.error();
  return (*child)->wait();
}

Status ServerCluster::try_own_check() const {
  const scenarios::TemporaryFolder folder;
  return run_->try_own_check(
      folder.path(), std::bind_front(&ServerCluster::run_own_check, this, std::cref(folder)));
}

void ServerCluster::judge_by_script(RunResult& result) const {
  const scenarios::ProgramSpec& program = *scenario().program;
  checker::CheckOptions options = system().check;
  if (!program.levels.empty()) options.level = program.levels.front();
  options.params.durable = !program.server->may_lose_writes && !file().declared().may_lose_writes;
  const scenarios::TemporaryFolder folder;
  const auto run = std::bind_front(&ServerCluster::run_own_check, this, std::cref(folder));
  result.nodes.clear();
  run_->judge(options, run_->run_own_check(folder.path(), run), is_interrupted_, result);
  result.at_event = result.verdict == RunVerdict::kViolation ? event_recorded_at(result.at)
                    : result.at == TrueTime()                ? 0
                                                             : result.events;
}

// A failure of the start names no node. A test command may wait for any.
frames::Stacks ServerCluster::take_stacks(const RunResult& result) const {
  const auto is_late = [&](NodeId node) {
    return result.stalls.empty() && simulation().is_up(node) && !script_->is_ready(node);
  };
  const bool is_of_command =
      !result.stalls.empty() && result.stalls.front().kind.starts_with(harness::kEndlessCommand);
  frames::Stacks stacks;
  if (is_of_command)
    programs::add_stacks_of("the clients' host", commands_->hosts().take_stacks(kScriptNode),
                            stacks);
  for (const NodeId node : nodes()) {
    const bool is_suspect = std::ranges::any_of(nodes(), is_late)
                                ? is_late(node)
                                : programs::is_under_suspicion(node, nodes(), result);
    if (!is_suspect && !is_of_command) continue;
    programs::add_stacks_of(simulation().name(node), commands_->hosts().take_stacks(node), stacks);
  }
  return stacks;
}

void ServerCluster::judge(RunResult& result) const {
  if (failure_ || !has_script_clients()) {
    if (failure()) judge_failure(*failure(), result);
    if (!failure()) result.cautions = run_->cautions_about_nodes(result);
  } else {
    judge_by_script(result);
  }
  if (is_interrupted_) return programs::judge_interrupted(result);
  if (!failure() && run_->phase() != Phase::kEnding && result.verdict != RunVerdict::kViolation) {
    programs::replace_verdict(result, RunVerdict::kIndeterminate, "vacuous",
                              "the run reached the limit of events; shorten it");
  }
  // The search for the cause of a crash point makes many runs, and reads only their verdicts.
  if (programs::needs_stacks(result) && (!crash_run_ || crash_run_->explain))
    programs::identify_stall(take_stacks(result), result);
  if (crash_run_) judge_crash_point(result);
}

void ServerCluster::revise_verdict(RunResult& result) const {
  judge(result);
  std::ranges::move(cautions_about_containers(), std::back_inserter(result.cautions));
  remarks_.add_to(result);
  tally_.add_doubts(result);
}

std::map<std::string, std::uint64_t> ServerCluster::inputs() const {
  const sim::OutsideScope outside;
  inputs::Inputs all = commands_ ? commands_->hosts().inputs() : inputs::Inputs();
  all.insert(server_->inputs.begin(), server_->inputs.end());
  return inputs::named_from(scenario().program->folder, all);
}

void ServerCluster::add_to(scenarios::RunResult& result) const {
  result.inputs = inputs();
  // The function check runs on the machine.
  result.has_all_inputs =
      !has_script_clients() || !file().checks(scenario().workloads.front().kind);
  if (commands_) result.logs = commands_->hosts().outputs();
}

std::map<std::string, std::string> ServerCluster::further_files() const {
  auto files = commands_ ? commands_->logs() : std::map<std::string, std::string>();
  if (!crash_json_.empty()) files[crash::kCrashFile] = crash_json_;
  remarks_.add_file(files);
  return files;
}

}  // namespace plumbline::servers
