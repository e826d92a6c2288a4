// The part of ScriptRun that leads from the start of the servers to the final phase.

#include "scenarios/subjects/script/script_phases.h"

#include <algorithm>
#include <map>

#include "nodes/base/for_terminal.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/script/client_protocol.h"
#include "scenarios/subjects/script/command_run.h"
#include "scenarios/subjects/script/script_run.h"

namespace plumbline::harness {
namespace {

// Until then, the observer of a store may still have the answer of a node's former process.
constexpr Duration kStoreObservedAfter = seconds(1);
// The clients get a moment to write what the next fault may then lose.
constexpr Duration kServedFor = milliseconds(300);

constexpr const char* kAfterEarlyCrash = "after an early crash, ";

programs::Failure failed_start(std::string sentence) {
  return {scenarios::RunVerdict::kLiveness, "liveness", std::move(sentence), ""};
}

programs::Failure wrong_script(std::string sentence) {
  return {scenarios::RunVerdict::kInfrastructure, scenarios::kUnsupportedProgram,
          std::move(sentence), ""};
}

void begin_rehearsal(const Declarations& declared, scenarios::Stages& stages) {
  stages.is_rehearsal = true;
  stages.reads = declared.reads;
  stages.writes = declared.writes;
  // A node that takes no read takes no write either.
  if (declared.reads == scenarios::ServedBy::kAnyNode &&
      declared.writes == scenarios::ServedBy::kAsRehearsed)
    stages.writes = declared.reads;
  stages.serving = declared.serving;
  stages.rehearsal_patience = declared.start_within / 6;
}

std::string advice_for_preflight(const checker::History& history) {
  std::string advice =
      "correct the client, let ready() wait until the node serves, or raise START_WITHIN or "
      "ANSWER_WITHIN";
  if (std::ranges::count(history.operations, checker::Outcome::kOk, &checker::Operation::outcome) >
      0)
    advice +=
        "; if only some nodes serve, set READS_AT=any, WRITES_AT=any or SERVING_NODES in the "
        "script";
  return advice;
}

// Whether a write that was called after `since` has succeeded by `until`. If the clients have only
// read so far, any operation counts.
bool has_served(const checker::History& history, TrueTime since, TrueTime until) {
  const auto& all = history.operations;
  const auto writes = [](const auto& op) { return effect_of(op) != checker::Effect::kNone; };
  const bool needs_write = std::ranges::any_of(all, writes);
  const auto first = std::ranges::lower_bound(all, since.ns, {}, &checker::Operation::invoked_at);
  return std::any_of(first, all.end(), [&](const checker::Operation& op) {
    return op.outcome == checker::Outcome::kOk && op.returned_at <= until.ns &&
           (!needs_write || writes(op));
  });
}

// It returns `node` if there is no other one.
std::uint32_t next_exposed_node(const scenarios::Scenario& scenario, std::uint32_t node) {
  const auto is_spared = [&](std::uint32_t one) {
    return std::ranges::count(scenario.on_hosts().spared, one) > 0;
  };
  for (std::uint32_t next = node, left = scenario.cluster.nodes.low; left > 0; --left) {
    next = 1 + next % static_cast<std::uint32_t>(scenario.cluster.nodes.low);
    if (!is_spared(next)) return next;
  }
  return node;
}

}  // namespace

TrueTime calm_since(const std::vector<scenarios::FaultPeriod>& periods) {
  TrueTime since;
  for (const scenarios::FaultPeriod& period : periods) {
    // A server has to serve and to recover while its threads are preempted.
    if (period.fault.kind == scenarios::FaultKind::kPreempt) continue;
    if (!period.fault.stays) since = std::max(since, period.ended);
  }
  return since;
}

bool is_paced(const scenarios::Scenario& scenario) {
  return std::ranges::any_of(scenario.faults, [](const scenarios::Fault& fault) {
    return fault.await_recovery_ms || fault.await_failover_ms;
  });
}

bool is_occasional(const scenarios::Scenario& scenario, scenarios::FaultKind kind) {
  return std::ranges::count(scenario.drawn_kinds, kind) > 0 &&
         std::ranges::count(scenario.on_hosts().occasional_faults, kind) > 0;
}

std::optional<scenarios::Fault> further_try(const scenarios::Scenario& scenario,
                                            const std::vector<scenarios::FaultPeriod>& periods,
                                            const std::vector<scenarios::FaultPeriod>& evident) {
  using scenarios::Fault;
  constexpr std::ptrdiff_t kFurtherTriesMax = 2;
  std::map<scenarios::FaultKind, std::vector<scenarios::FaultPeriod>> by_kind;
  Fault latest;
  for (const scenarios::FaultPeriod& period : evident) by_kind[period.fault.kind].push_back(period);
  for (const Fault& planned : scenario.faults) {
    latest.id = std::max(latest.id, planned.id);
    latest.await_recovery_ms = std::max(latest.await_recovery_ms, planned.await_recovery_ms);
  }
  for (const auto& [kind, tries] : by_kind) {
    const auto planned = std::ranges::count(scenario.faults, kind, &Fault::kind);
    if (is_occasional(scenario, kind) || std::ssize(tries) >= planned + kFurtherTriesMax ||
        shape_of(kind).evidence == scenarios::Evidence::kApplied ||
        std::ranges::any_of(tries, &scenarios::FaultPeriod::struck))
      continue;
    Fault again = tries.back().fault;
    again.id = latest.id + static_cast<std::uint32_t>(periods.size());
    again.duration = std::max(again.duration, tries.front().fault.duration);
    again.at_leader = false;
    again.await_recovery_ms = latest.await_recovery_ms;
    again.await_failover_ms.reset();
    // Damage stays, so it moves on only from a node that had no file for it.
    if (may_cost_the_node(kind) && std::ranges::any_of(periods, [](const auto& one) {
          return may_cost_the_node(one.fault.kind) && one.struck;
        }))
      return again;
    for (std::uint32_t& node : again.nodes) node = next_exposed_node(scenario, node);
    return again;
  }
  return std::nullopt;
}

bool are_idle(const std::vector<scenarios::ClientSlot>& slots,
              const scenarios::Recorder& recorder) {
  return recorder.open().empty() && std::ranges::all_of(slots, [](const auto& slot) {
           return std::cmp_greater_equal(slot.next_operation, slot.spec.operations.high);
         });
}

std::optional<std::string> describe_idle_clients(const std::vector<scenarios::FaultPeriod>& periods,
                                                 std::optional<TrueTime> idle_since) {
  if (!idle_since) return std::nullopt;
  std::map<scenarios::FaultKind, bool> was_met;
  for (const scenarios::FaultPeriod& period : periods)
    was_met[period.fault.kind] |= period.started < *idle_since;
  for (const auto& [kind, met] : was_met) {
    if (met) continue;
    return "the clients were idle from " + scenarios::seconds_text(*idle_since) +
           " on, and so during each fault of kind " + name_of(kind) +
           "; give the workload more operations";
  }
  return std::nullopt;
}

std::string explain_early_failure(const programs::Failure& failure, const std::string& folder) {
  std::string text = failure.sentence;
  if (failure.verdict == scenarios::RunVerdict::kCrash)
    text += "; its log is " + folder + "/" + failure.node + ".log";
  text += programs::paragraph_of(failure.stacks);
  if (!failure.last_output.empty()) text += "\nits last output:\n" + failure.last_output;
  return text.substr(0, text.find_last_not_of('\n') + 1);
}

ScriptRun::ScriptRun(ScriptWorld world) : world_(std::move(world)) {
  for (const NodeId node : world_.cluster.nodes()) nodes_[node].started = now();
  began_[Phase::kStart] = now();
}

std::optional<TrueTime> ScriptRun::began(Phase phase) const {
  return began_.contains(phase) ? std::optional(began_.at(phase)) : std::nullopt;
}

void ScriptRun::enter(Phase phase) {
  PLUMB_ASSERT(phase > phase_);
  phase_ = phase;
  began_[phase] = now();
}

void ScriptRun::fail(programs::Failure failure) {
  if (!failure_ && !is_stopped_) failure_ = std::move(failure);
}

std::optional<std::string> ScriptRun::mistake() const {
  if (!failure_ || (phase_ >= Phase::kFaults && failure_->verdict == scenarios::RunVerdict::kCrash))
    return std::nullopt;
  return explain_early_failure(*failure_, world_.folder);
}

void ScriptRun::step() {
  for (const auto& sentence : {script_.mistake(), mistake_of_client(world_.recorder)}) {
    if (sentence) fail(wrong_script(*sentence));
  }
  if (failure_ || is_stopped_) return;
  for (auto& [node, state] : nodes_) supervise(node, state);
  switch (phase_) {
    case Phase::kStart: return follow_start();
    case Phase::kPreflight: return tests() != nullptr ? follow_first_command() : follow_preflight();
    case Phase::kFaults: return follow_faults();
    case Phase::kRecovery:
    case Phase::kEnding: return follow_ending();
  }
}

std::string ScriptRun::describe_boot() const {
  if (script_.is_setting_up()) return "waits for setup_cluster()";
  std::string late;
  for (const auto& [node, state] : nodes_) {
    if (!script_.is_ready(node)) late += (late.empty() ? "" : ", ") + file().name_of(node);
  }
  if (!late.empty())
    return "waits until " + late + (late.contains(',') ? " are" : " is") + " ready";
  return tests() != nullptr ? "waits for the test commands" : "waits for the clients";
}

// REQUIRES: the nodes are ready.
bool ScriptRun::may_begin_preflight() {
  if (nemesis_ == nullptr) return false;
  if (tests() != nullptr && tests()->awaits_setup(world_.start_within)) {
    if (const auto text = tests()->missing_setup(world_.start_within)) fail(failed_start(*text));
    return false;
  }
  world_.end_boot();
  const Status begun = tests() != nullptr ? tests()->begin() : Status();
  if (!begun) fail(wrong_script(begun.error().detail));
  return begun.ok();
}

void ScriptRun::follow_start() {
  const bool has_old_answers = !world_.periods.empty() && world_.store != nullptr &&
                               calm_since(world_.periods) > now() - kStoreObservedAfter;
  const bool are_ready = script_.has_recovered() && !has_old_answers &&
                         (world_.store == nullptr || world_.store->has_recovered());
  if (are_ready && may_begin_preflight()) {
    enter(Phase::kPreflight);
    if (world_.store == nullptr && tests() == nullptr) begin_rehearsal(file().declared(), stages_);
    return world_.start_clients();
  }
  if (are_ready || script_.is_setting_up()) began_[Phase::kStart] = now();
  if (now() < began_[Phase::kStart] + world_.start_within) return;
  std::string text = std::string(world_.periods.empty() ? "" : kAfterEarlyCrash) +
                     "not all servers were ready within " +
                     std::to_string(world_.start_within.ns / seconds(1).ns) +
                     " s; if they need longer, set START_WITHIN" +
                     (file().text().empty() ? "; " : " in the script; ") +
                     (script_.has_recovered() ? world_.store->describe() : script_.explain_wait());
  if (nodes_.empty()) return fail(failed_start(text));
  const std::string log = log_of(file().name_of(script_.late_node()));
  text.erase(text.find_last_not_of('\n') + 1);
  fail(failed_start(text + "\n  " + log +
                    " ends with:" + world_.clients.commands->last_output(log)));
}

void ScriptRun::follow_preflight() {
  if (!stages_.failed_rehearsals.empty()) {
    const auto& [id, refusal] = *stages_.failed_rehearsals.begin();
    const char* const when = world_.periods.empty() ? "before the first fault, " : kAfterEarlyCrash;
    const std::string client = "c" + std::to_string(id);
    return fail(failed_start(when + for_terminal(refusal) + "; " +
                             advice_for_preflight(world_.recorder.history()) +
                             "; the log of the client " + client + " is " + log_of(client) +
                             world_.clients.commands->last_output(log_of(client))));
  }
  if (stages_.is_rehearsal && stages_.rehearsed.size() < world_.slots.size()) return;
  stages_.is_rehearsal = false;
  begin_faults();
}

void ScriptRun::follow_first_command() {
  if (const auto failure = tests()->follow_first(world_.start_within)) return fail(*failure);
  if (tests()->is_idle()) begin_faults();
}

void ScriptRun::begin_faults() {
  script_.count_failovers_anew();
  enter(Phase::kFaults);
  stages_.faults_began = now();
  nemesis_->arm();
  if (are_faults_stopped()) nemesis_->suspend_until(faults_stopped_until_);
}

void ScriptRun::stop_faults(Duration time) {
  faults_stopped_until_ = std::max(faults_stopped_until_, now() + time);
  if (phase_ == Phase::kFaults) nemesis_->suspend_until(faults_stopped_until_);
}

// Requests without an end would otherwise postpone the final phase for ever.
bool ScriptRun::were_faults_stopped_too_long() const {
  return nemesis_->suspended() > quiet_time() + final_phase_of(world_.scenario);
}

// Faults that wait for the server take their time, and a kind that has not reached it comes again.
void ScriptRun::follow_faults() {
  if (!idle_since_ && tests() == nullptr && are_idle(world_.slots, world_.recorder))
    idle_since_ = now();
  const scenarios::Scenario& scenario = world_.scenario;
  const TrueTime end = began_[Phase::kFaults] + final_phase_of(scenario) + nemesis_->postponed();
  const bool gives_up = were_faults_stopped_too_long();
  if (now() < end && !skips_faults_ && !gives_up) return;
  if (is_paced(scenario) && !gives_up) {
    // The evidence of the last fault needs one more step.
    if (!std::exchange(were_faults_done_, nemesis_->is_done())) return;
    if (const auto again = further_try(scenario, world_.periods, evident_periods())) {
      were_faults_done_ = false;
      return nemesis_->add_now(*again);
    }
  }
  nemesis_->heal_all();
  enter(Phase::kRecovery);
  follow_ending();
}

bool ScriptRun::may_begin(const scenarios::Fault& fault) const {
  const TrueTime since = calm_since(world_.periods);
  if (since > now() || is_curing() || script_.members().changing) return false;
  // All mistakes wait for the same calm, but `old-copy` would also ask for its copy.
  if (family_of(fault.kind) == scenarios::FaultFamily::kOperator &&
      !world_.cluster.may_make_mistake({.kind = scenarios::FaultKind::kEmptied},
                                       nodes_.begin()->first))
    return false;
  const std::set<NodeId> lost = lost_nodes();
  for (const scenarios::Server& one : world_.servers) {
    const bool is_ready =
        script_.is_ready_since(one.node, since) && script_.is_still_ready(one.node);
    if (!is_ready && !lost.contains(one.node)) return false;
  }
  if (tests() != nullptr) return since <= now() - kServedFor;
  return !lost.empty() || has_served(world_.recorder.history(), since, now() - kServedFor);
}

// The clients of a script wait for the nodes. Those of a store, and their checks, expect service
// soon after the faults, so they learn of that end only when the servers are back.
void ScriptRun::follow_ending() {
  std::set<NodeId> absent = nemesis_->outside();
  stages_.may_refuse.clear();
  for (const NodeId node : lost_nodes()) {
    if (absent.insert(node).second && world_.cluster.is_up(node) && script_.is_member(node))
      stages_.may_refuse.insert(node);
  }
  stages_.awaits_nodes = is_curing() || script_.members().changing;
  for (const auto& [node, state] : nodes_) {
    if (!script_.is_member(node)) absent.insert(node);
    if (!absent.contains(node) && !script_.is_still_ready(node)) stages_.awaits_nodes = true;
  }
  stages_.absent = std::move(absent);
  if (tests() != nullptr && phase_ == Phase::kEnding)
    tests()->follow_ending(!stages_.awaits_nodes, began_[Phase::kEnding], quiet_time());
  if (phase_ == Phase::kEnding) return;
  const Duration waited = now() - began_[Phase::kRecovery];
  if (world_.store == nullptr || waited > quiet_time() / 2 ||
      (waited > kStoreObservedAfter && has_recovered())) {
    enter(Phase::kEnding);
    world_.finish_clients();
  }
}

bool ScriptRun::has_recovered() const {
  if (!stages_.absent || stages_.awaits_nodes) return false;
  const auto is_back = [this](NodeId node) {
    return world_.cluster.is_up(node) || stages_.absent->contains(node);
  };
  // The observer of a store would wait for the absent nodes.
  return std::ranges::all_of(world_.cluster.nodes(), is_back) &&
         (world_.store == nullptr || !stages_.absent->empty() || world_.store->has_recovered());
}

bool ScriptRun::has_finished() const {
  return phase_ == Phase::kEnding &&
         std::ranges::all_of(world_.slots, &scenarios::ClientSlot::done) && has_recovered();
}

// Neither the start of a client for each node nor the wait for a damaged node is slowness of the
// other servers.
bool ScriptRun::must_stop() const {
  if (failure_ || phase_ != Phase::kEnding) return failure_.has_value();
  const Duration starts = world_.clients.slowest_start * (2 * std::ssize(world_.servers));
  const Duration repair = stages_.may_refuse.empty() ? Duration() : repair_time();
  const TrueTime late = tests() != nullptr ? tests()->late_start() : TrueTime();
  return now() > std::max(late, began_.at(Phase::kEnding)) + quiet_time() + starts + repair;
}

void ScriptRun::stop() {
  for (const auto& [node, state] : nodes_) {
    if (!state.has_own_fault() || !must_stop()) continue;
    const std::string log = log_of(file().name_of(node) + "-faults");
    fail(wrong_script("the cure of a custom fault does not succeed on " + file().name_of(node) +
                      "; its log is " + log + world_.clients.commands->last_output(log)));
  }
  has_finished_in_time_ = has_finished();
  standstill_ = find_standstill();
  is_stopped_ = true;
}

}  // namespace plumbline::harness
