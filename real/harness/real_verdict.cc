// The part of RealRun that judges a run which has ended.

#include <algorithm>
#include <sstream>

#include "checker/check.h"
#include "checker/guarantees/ending.h"
#include "checker/history/text.h"
#include "nodes/base/for_terminal.h"
#include "real/harness/real_run.h"
#include "real/harness/server/script_verdict.h"
#include "scenarios/run/check_options.h"
#include "scenarios/run/first_writes.h"

namespace plumbline::harness {

using scenarios::RunResult;
using scenarios::RunVerdict;

namespace {

void take(RunResult& result, RunVerdict verdict, const std::string& property,
          const std::string& sentence) {
  result.verdict = verdict;
  result.property = property;
  result.sentence = sentence;
}

}  // namespace

RunResult RealRun::judge() const {
  RunResult result;
  tally(result);
  for (checker::Operation& operation : result.history.operations) {
    // The nodes have not had their time to settle.
    if ((interrupted_ || death_) && checker::is_final_read(operation)) operation.set_note("");
  }
  result.first_writes = scenarios::first_writes(result.fault_periods, result.history, std::nullopt);
  const ScriptObserver* const script = cluster_->script();
  const auto options = scenarios::check_options(scenario_, healed_at_, options_.system->check);
  result.checked = script != nullptr
                       ? check_script_history(scenario_, result.history, options, own_reports_)
                       : checker::check_history(result.history, options);
  decide(result);
  if (script != nullptr && result.verdict == RunVerdict::kPass)
    result.sentence = "tested: " + describe_tested(result, *script, cluster_->recorder().stages());
  return result;
}

void RealRun::tally(RunResult& result) const {
  result.ended = ended_;
  result.history = cluster_->recorder().history();
  result.fault_periods = cluster_->evident_periods();
  result.unused_overrides = cluster_->random().unused_overrides();
  scenarios::add_tallies(result, cluster_->recorder().history(), *nemesis_);
  if (cluster_->script() != nullptr) count_evidence(scenario_, result);
}

void RealRun::decide(RunResult& result) const {
  if (const checker::Report* found = result.checked.finding();
      found != nullptr && found->verdict == checker::Verdict::kInvalid) {
    take(result, RunVerdict::kViolation, found->property, found->sentence);
    result.at = TrueTime{found->to};
    result.cause = found->topic;
    return;
  }
  if (const auto& objection = cluster_->recorder().objection()) {
    result.at = objection->at;
    return take(result, RunVerdict::kViolation, objection->property, objection->sentence);
  }
  if (death_) {
    result.at = ended_;
    return take(result, death_->by_signal ? RunVerdict::kCrash : RunVerdict::kLiveness,
                death_->by_signal ? "crash" : "liveness", death_->sentence);
  }
  if (interrupted_)
    return take(result, RunVerdict::kIndeterminate, "interrupted", "the run was interrupted");
  if (const auto what = stuck()) {
    result.at = ended_;
    result.stuck =
        cluster_->all_clients_done() ? "the nodes have not recovered" : "a client has not finished";
    return take(result, must_recover_ ? RunVerdict::kLiveness : RunVerdict::kIndeterminate,
                "liveness", *what);
  }
  if (const auto why = untested(result))
    return take(result, RunVerdict::kIndeterminate, "vacuous", *why);
  if (const checker::Report* found = result.checked.finding(); found != nullptr) {
    return take(result, RunVerdict::kIndeterminate, found->property, found->sentence);
  }
  if (const auto why = scenarios::vacuous(result)) {
    take(result, RunVerdict::kIndeterminate, "vacuous", *why);
  }
}

// R-raft-19, R-raft-20, R-raft-24, on processes.
std::optional<std::string> RealRun::stuck() const {
  if (scenario_.mode != scenarios::Mode::kLiveness || finished_in_time_) return std::nullopt;
  const scenarios::Stages& stages = cluster_->recorder().stages();
  if (waits_only_for_loss(stages, cluster_->recorder().history())) return std::nullopt;
  std::string what =
      "unavailable " + std::to_string(scenario_.quiet_ms / 1000) + " s after the last fault";
  std::set<std::string> causes;
  if (!stages.must_write.empty()) causes.insert("no write succeeds");
  for (const auto& [client, refusal] : stages.refusals) {
    if (!stages.awaits_nodes) causes.insert(for_terminal(refusal));
  }
  for (const std::string& cause : causes) what += "; " + cause;
  for (const scenarios::ClientSlot& slot : cluster_->clients()) {
    if (!slot.done && causes.empty() && !stages.awaits_nodes)
      what += "; c" + std::to_string(slot.id) + " has not finished";
  }
  std::istringstream nodes(nodes_at_end_);
  for (std::string line; std::getline(nodes, line);) what += "; " + line;
  return what;
}

std::optional<std::string> RealRun::idle_clients() const {
  std::map<FaultKind, bool> was_met;
  for (const scenarios::FaultPeriod& period : cluster_->fault_periods())
    was_met[period.fault.kind] |= !idle_since_ || period.started < *idle_since_;
  for (const auto& [kind, met] : was_met) {
    if (met) continue;
    return "the clients were idle from " + scenarios::seconds_text(*idle_since_) +
           " on, and so during each fault of kind " + name_of(kind) +
           "; give the workload more operations";
  }
  return std::nullopt;
}

// The scenarios of other systems also serve the simulator, where operations take another time.
std::optional<std::string> RealRun::untested(const RunResult& result) const {
  if (cluster_->script() == nullptr) return std::nullopt;
  if (auto idle = idle_clients()) return idle;
  if (auto doubt = cluster_->doubt()) return doubt;
  return untested_by_script(scenario_, result, *cluster_->script());
}

std::vector<std::string> RealRun::remarks() const {
  std::vector<std::string> remarks;
  const scenarios::Stages& stages = cluster_->recorder().stages();
  if (const ScriptObserver* const script = cluster_->script()) {
    RunResult result;
    tally(result);
    remarks = remarks_on_gaps(result, *script, *nemesis_);
    if (stuck() && !interrupted_ && !death_ && (stages.awaits_nodes || !stages.refusals.empty()))
      remarks.emplace_back(
          "if the server is only slow to recover, raise RECOVER_WITHIN, or quiet_ms in a scenario");
  } else if (const auto idle = idle_clients()) {
    remarks.push_back(*idle);
  }
  const auto about = [&](const std::set<NodeId>& nodes, const char* fact) {
    for (const NodeId node : nodes) remarks.push_back(scenarios::name_of(node) + fact);
  };
  about(stages.took_no_write, " took no write before the faults, so one node suffices for writes");
  about(stages.took_no_read, " took no read before the faults, so its data was not compared");
  about(stages.absent.value_or(std::set<NodeId>()), " was out of service in the end");
  if (stages.has_lagged) remarks.emplace_back("the first final reads were stale, and then settled");
  const checker::History& history = cluster_->recorder().history();
  if (!options_.system->check.params.durable) {
    const checker::Ending ending = checker::judge_ending(history, history.meta.semantics);
    if (ending.loss) remarks.push_back(ending.loss->sentence);
  }
  const auto ends = std::ranges::count_if(history.operations, [](const checker::Operation& op) {
    return op.note().view().starts_with(ClientProcess::kHasEnded);
  });
  if (ends > 0) {
    remarks.push_back("clients have ended by themselves " +
                      checker::count_text(static_cast<std::uint64_t>(ends), "time") +
                      "; their logs are in " + options_.directory);
  }
  return remarks;
}

}  // namespace plumbline::harness
