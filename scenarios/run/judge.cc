// From what happened to a verdict. A violation is never masked by anything else; a run in which too
// little happened is not passed.

#include <algorithm>
#include <utility>

#include "checker/check.h"
#include "checker/verdict/loss.h"
#include "scenarios/cluster/moments.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/run/check_options.h"
#include "scenarios/run/first_writes.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/reload_check.h"
#include "scenarios/run/rest_check.h"
#include "scenarios/run/restore_check.h"
#include "scenarios/run/run_inputs.h"
#include "scenarios/run/service_check.h"
#include "scenarios/run/sim_run.h"

namespace plumbline::scenarios {
namespace {

void take(RunResult& result, RunVerdict verdict, const Violation& violation) {
  result.verdict = verdict;
  result.property = violation.property;
  result.sentence = violation.sentence;
  result.at = violation.at;
  result.at_event = violation.event;
  result.stuck = violation.stuck;
  result.cause = violation.cause;
  result.stalls = violation.stalls;
  result.nodes = violation.nodes;
}

}  // namespace

RunResult SimRun::judge() { return judge_seeking(sought_failure_); }

RunResult SimRun::judge_seeking(const std::string& identity) {
  RunResult result{.checks = list_checks()};
  tally(result);
  result.history = cluster_.recorder().history();
  if (scenario_.subject().is_foreign)
    result.history = masked_history(scenario_, std::move(result.history));
  result.first_writes = first_writes(result.fault_periods, result.history, healed_at());
  checker::CheckOptions options = check_options(scenario_, healed_at(), cluster_.system().check);
  // A fault that aims at the leader strikes another node than the one that it names.
  options.mvcc.disturbed = cluster_.system().check.mvcc.disturbed;
  for (const NodeId node : nemesis_.outside())
    options.mvcc.disturbed.insert(cluster_.simulation().name(node));
  result.checked = cluster_.check_history(options);
  decide(result);
  cluster_.revise_verdict(result);
  judge_assertions(scenario_, identity, result);
  if (result.verdict == RunVerdict::kLiveness && result.nodes.empty())
    result.nodes = describe_nodes();
  return result;
}

// By the names that their failures have. The cluster adds its own.
std::set<std::string> SimRun::list_checks() const {
  std::set<std::string> checks;
  for (const Invariant& invariant : cluster_.system().invariants) checks.insert(invariant.name);
  if (!cluster_.has_stopped_for_damage()) {
    if (scenario_.mode == Mode::kLiveness) checks.insert("liveness");
    if (scenario_.strict || cluster_.promises_service()) checks.insert("failure-has-cause");
  }
  if (rest_ && rest_->is_done()) checks.insert({"books-balance", "work-is-done"});
  if (reload_ && reload_->is_done()) checks.insert("memory-equals-disk");
  if (restore_ && restore_->has_compared()) checks.insert("restored-store");
  if (cluster_.memory().has_limit()) checks.insert("memory-budget");
  return checks;
}

void SimRun::tally(RunResult& result) const {
  const sim::Simulation& simulation = cluster_.simulation();
  result.trace_hash = simulation.trace().hash();
  result.events = simulation.events();
  result.ended = simulation.now();
  cluster_.add_to(result);
  result.assertions = cluster_.asserted();
  cluster_.excuses().add_to(result);
  result.unused_overrides = simulation.random().unused_overrides();
  result.fault_periods = cluster_.fault_periods();
  for (FaultPeriod& period : result.fault_periods) {
    if (!needs_moments(period.fault)) continue;
    period.met = cluster_.moments()->met_by(period.fault.id);
    if (!period.fault.trigger) period.picks = cluster_.moments()->picks_of(period.fault.id);
  }
  // Pages would show it over most of the run, although it did nothing.
  std::erase_if(result.fault_periods, [](const FaultPeriod& period) {
    return needs_moments(period.fault) && period.met.empty();
  });
  add_tallies(result, cluster_.recorder().history(), nemesis_);
  for (auto& [kind, tally] : result.faults)
    tally.is_by_chance = std::ranges::count(scenario_.drawn_kinds, kind) != 0;
  // A program with one thread cannot have this one of the default faults, and needs no caution.
  std::erase_if(result.faults, [](const auto& entry) {
    const auto& [kind, tally] = entry;
    return kind == FaultKind::kPreempt && tally.is_by_chance && tally.struck == 0;
  });
  cluster_.revise_faults(result);
  const auto& probes = trace::Probe::all();
  const auto& counts = simulation.trace().probe_counts();
  for (std::size_t i = 0; i < probes.size() && i < counts.size(); ++i) {
    if (counts[i] > 0) result.probes[probes[i]->name()] = counts[i];
  }
}

void SimRun::decide(RunResult& result) const {
  for (const auto& violation : {cluster_.violation(), cluster_.memory().violation()}) {
    if (violation) return take(result, RunVerdict::kViolation, *violation);
  }
  const checker::Report* const finding = result.checked.finding();
  if (finding != nullptr && finding->verdict == checker::Verdict::kInvalid) {
    Violation violation = violation_of(*finding, result.checked);
    violation.event = cluster_.event_recorded_at(violation.at);
    return take(result, RunVerdict::kViolation, violation);
  }
  if (const auto& objection = cluster_.recorder().objection()) {
    const auto& [property, sentence, at] = *objection;
    return take(result, RunVerdict::kViolation,
                {property, sentence, at, cluster_.event_recorded_at(at)});
  }
  if (reload_ && reload_->violation()) {
    return take(result, RunVerdict::kViolation, *reload_->violation());
  }
  if (damage_.violation()) return take(result, RunVerdict::kViolation, *damage_.violation());
  if (rest_ && rest_->violation()) return take(result, RunVerdict::kViolation, *rest_->violation());
  if (unjustified_halt_) return take(result, RunVerdict::kLiveness, *unjustified_halt_);
  if (const auto what = stuck()) return take(result, RunVerdict::kLiveness, *what);
  if (late_recovery_) return take(result, RunVerdict::kLiveness, *late_recovery_);
  if (unsteady_term_) return take(result, RunVerdict::kLiveness, *unsteady_term_);
  if (const auto unserved = service_ ? service_->violation() : std::nullopt) {
    return take(result, RunVerdict::kLiveness, *unserved);
  }
  if (uncaused_) return take(result, RunVerdict::kLiveness, *uncaused_);
  if (finding != nullptr) {
    result.verdict = RunVerdict::kIndeterminate;
    result.property = finding->property;
    result.sentence = finding->sentence;
    if (finding->property == "judgeable" && result.functions.empty())
      result.sentence += "; add a workload that reads and writes";
    return;
  }
  std::optional<std::string> why = vacuous(result);
  // In safety mode, only the limit on events ends a correct run early.
  if (scenario_.mode == Mode::kSafety &&
      result.ended < TrueTime{} + milliseconds(scenario_.duration_ms)) {
    why = "the run reached the limit of " + std::to_string(result.events) + " events at " +
          seconds_text(result.ended) + "; shorten the scenario, or look for a busy loop";
  }
  if (why) {
    result.verdict = RunVerdict::kIndeterminate;
    result.property = "vacuous";
    result.sentence = *why;
  }
}

}  // namespace plumbline::scenarios
