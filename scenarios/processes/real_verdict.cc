// The part of RealRun that judges a run which has ended.

#include <algorithm>
#include <sstream>

#include "checker/check.h"
#include "nodes/base/for_terminal.h"
#include "scenarios/processes/real_run.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/run/check_options.h"
#include "scenarios/run/first_writes.h"
#include "scenarios/run/run_inputs.h"
#include "scenarios/subjects/script/script_phases.h"
#include "scenarios/subjects/script/script_run.h"

namespace plumbline::harness {

using scenarios::RunResult;
using scenarios::RunVerdict;

RunResult RealRun::judge() const {
  RunResult result;
  result.ended = ended_;
  result.history = scenarios::masked_history(scenario_, cluster_->recorder().history());
  result.fault_periods = cluster_->evident_periods();
  scenarios::add_tallies(result, result.history, *nemesis_);
  result.first_writes = scenarios::first_writes(result.fault_periods, result.history, std::nullopt);
  const auto options = scenarios::check_options(scenario_, healed_at_, options_.system->check);
  if (script_ == nullptr) {
    judge_store(options, result);
  } else {
    script_->judge(options, own_reports_, interrupted_, result);
    if (result.verdict == RunVerdict::kLiveness && !must_recover_)
      result.verdict = RunVerdict::kIndeterminate;
  }
  if (must_recover_) result.checks.insert("liveness");
  const assertions::Tally& tally = cluster_->records().tally();
  result.assertions = tally.results();
  tally.add_doubts(result);
  scenarios::judge_assertions(scenario_, "", result);
  return result;
}

void RealRun::judge_store(const checker::CheckOptions& options, RunResult& result) const {
  const scenarios::Stages& stages = cluster_->recorder().stages();
  if (interrupted_ || death_) drop_final_reads(result.history);
  result.checked = checker::check_history(result.history, options);
  RunEnd end{.is_interrupted = interrupted_, .standstill = stuck()};
  if (death_) {
    const RunVerdict verdict = death_->by_signal ? RunVerdict::kCrash : RunVerdict::kLiveness;
    end.failure = {verdict, name_of(verdict), death_->sentence, ""};
  }
  decide(end, cluster_->recorder(), result);
  // The sentence tells the crashes of a store apart.
  if (result.verdict == RunVerdict::kCrash) result.cause.clear();
  // The scenarios also serve the simulator, where operations take another time.
  if (const auto idle = describe_idle_clients(cluster_->fault_periods(), idle_since_))
    result.cautions.push_back(*idle);
  for (const auto& more : {cautions_about_absence(stages, result.history),
                           cautions_about_ending(stages, options, result)})
    result.cautions.insert(result.cautions.end(), more.begin(), more.end());
}

// R-raft-19, R-raft-20, R-raft-24, on processes.
std::optional<scenarios::Violation> RealRun::stuck() const {
  if (scenario_.mode != scenarios::Mode::kLiveness || finished_in_time_) return std::nullopt;
  const scenarios::Stages& stages = cluster_->recorder().stages();
  if (waits_only_for_loss(stages, cluster_->recorder().history())) return std::nullopt;
  std::string what =
      "unavailable " + std::to_string(scenario_.quiet_ms / 1000) + " s after the last fault";
  std::set<std::string> causes;
  if (!stages.must_write.empty()) causes.insert("no write succeeds");
  for (const auto& [client, refusal] : stages.refusals) causes.insert(for_terminal(refusal));
  for (const std::string& cause : causes) what += "; " + cause;
  for (const scenarios::ClientSlot& slot : cluster_->clients()) {
    if (!slot.done && causes.empty()) what += "; c" + std::to_string(slot.id) + " has not finished";
  }
  std::istringstream nodes(nodes_at_end_);
  for (std::string line; std::getline(nodes, line);) what += "; " + line;
  return scenarios::Violation{
      "liveness", what, ended_, 0,
      cluster_->all_clients_done() ? "the nodes have not recovered" : "a client has not finished"};
}

}  // namespace plumbline::harness
