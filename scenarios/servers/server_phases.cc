// The part of ServerCluster that leads a run from the start of its servers to its ending.

#include <algorithm>

#include "real/harness/server/client_protocol.h"
#include "real/harness/server/script_phases.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/servers/server_cluster.h"
#include "sim/vitals.h"

namespace plumbline::servers {
namespace {

constexpr trace::Kind kFaultsBegin{"run.faults_begin", "the servers are ready; the faults begin"};

constexpr Duration kWatchEvery = milliseconds(50);
// Until then, the observer of a store may still have the answer of a node's former process.
constexpr Duration kObservedAfter = seconds(1);

programs::Failure failed_start(std::string sentence) {
  return {scenarios::RunVerdict::kLiveness, "liveness", std::move(sentence), ""};
}

}  // namespace

bool ServerCluster::take_over_phases(scenarios::Nemesis& nemesis,
                                     const std::function<void()>& end_faults) {
  nemesis_ = &nemesis;
  end_faults_ = end_faults;
  return true;
}

Status ServerCluster::run_preflight() {
  start_everything();
  simulation().run_until([this] { return phase_ == Phase::kFaults; });
  if (phase_ == Phase::kFaults) return {};
  if (!failure_) return Error{Errc::kInvalid, "the start of the servers was cut short"};
  std::string text = failure_->sentence;
  if (!failure_->last_output.empty()) text += "\nits last output:\n" + failure_->last_output;
  return Error{Errc::kInvalid, text.substr(0, text.find_last_not_of('\n') + 1)};
}

void ServerCluster::enter(Phase phase) {
  phase_ = phase;
  phase_began_ = now();
}

void ServerCluster::watch() {
  is_interrupted_ = sim::vitals != nullptr && sim::vitals->is_interrupted;
  if (is_interrupted_) return simulation().abort_run("an interrupt");
  for (const auto& mistake : {script_->mistake(), harness::mistake_of_client(recorder())}) {
    if (mistake)
      return fail(
          {scenarios::RunVerdict::kInfrastructure, scenarios::kUnsupportedProgram, *mistake, ""});
  }
  for (const NodeId node : nodes()) supervise(node);
  switch (phase_) {
    case Phase::kStart: follow_start(); break;
    case Phase::kRehearsal: follow_rehearsal(); break;
    case Phase::kFaults: follow_faults(); break;
    case Phase::kRecovery:
    case Phase::kEnding: follow_ending(); break;
  }
  at(now() + kWatchEvery, [this] { watch(); });
}

void ServerCluster::follow_start() {
  if (script_->is_setting_up()) phase_began_ = now();
  if (script_->has_recovered() &&
      (store_observer_ == nullptr || store_observer_->has_recovered())) {
    enter(Phase::kRehearsal);
    if (has_script_clients()) begin_rehearsal(file().declared(), stages_);
    for (const scenarios::ClientSlot& slot : clients())
      simulation().start(NodeId(kFirstClient + slot.id - 1));
    return;
  }
  if (now() < phase_began_ + file().declared().start_within) return;
  const auto late =
      std::ranges::find_if(nodes(), [&](NodeId one) { return !script_->is_ready(one); });
  const NodeId shown = late == nodes().end() ? nodes().front() : *late;
  fail(failed_start(
      "not all servers were ready in time; if they need longer, set START_WITHIN; " +
      (script_->has_recovered() ? store_observer_->describe() : script_->explain_wait() + "\n") +
      "  the log of " + scenarios::name_of(shown) +
      " ends with:" + commands_->last_output(server_->command(shown, "").output)));
}

void ServerCluster::follow_rehearsal() {
  if (auto why = explain_failed_rehearsal(stages_, recorder().history(), "nodes", *commands_))
    return fail(failed_start(*why));
  if (stages_.is_rehearsal && stages_.rehearsed.size() < clients().size()) return;
  stages_.is_rehearsal = false;
  script_->count_failovers_anew();
  for (auto& [node, state] : nodes_state_)
    state.disk_before_faults = simulation().disk(node).copy();
  simulation().tell(kFaultsBegin);
  enter(Phase::kFaults);
  if (nemesis_ != nullptr) nemesis_->arm();
}

void ServerCluster::follow_faults() {
  if (now() < phase_began_ + scenarios::final_phase_of(scenario()) + nemesis_->postponed() ||
      (harness::is_paced(scenario()) && !nemesis_->is_done()))
    return;
  nemesis_->heal_all();
  enter(Phase::kRecovery);
  follow_ending();
}

// The clients of a script wait for the nodes. Those of a store, and their checks, expect service
// soon after the faults, so they learn of that end only when the servers are back.
void ServerCluster::follow_ending() {
  stages_.absent = nemesis_->outside();
  stages_.absent->merge(lost_nodes());
  harness::await_members(*script_, is_curing(), stages_);
  const Duration quiet = milliseconds(scenario().quiet_ms);
  const Duration waited = now() - phase_began_;
  if (phase_ == Phase::kEnding) {
    // The ending starts a client for each node, which is no slowness of the server.
    if (waited > quiet + script_clients_.slowest_start * (2 * std::ssize(nodes())))
      simulation().abort_run("the time for the final phase is up");
  } else if (has_script_clients() || waited > quiet / 2 ||
             (waited > kObservedAfter && has_recovered({}))) {
    enter(Phase::kEnding);
    end_faults_();
  }
}

bool ServerCluster::has_recovered(const std::set<NodeId>& /*outside*/) const {
  if (!stages_.absent || stages_.awaits_nodes) return false;
  const auto is_back = [this](NodeId node) {
    return is_up(node) || stages_.absent->contains(node);
  };
  // The observer of a store would wait for the absent nodes.
  return std::ranges::all_of(nodes(), is_back) &&
         (store_observer_ == nullptr || !stages_.absent->empty() ||
          store_observer_->has_recovered());
}

// Whether the run waits for news of this node.
bool ServerCluster::is_awaited(NodeId node) const {
  if (!is_up(node)) return false;
  if (phase_ < Phase::kFaults)
    return !script_->is_ready(node) || (file().knows_leader() && !leader());
  const auto wait = nemesis_->waits_for();
  const bool hunts = std::ranges::any_of(fault_periods(), [](const auto& period) {
    return period.fault.kind == FaultKind::kLeaderHunt && period.ended == TrueTime::never();
  });
  if (file().knows_leader() &&
      (hunts || wait == scenarios::Nemesis::Wait::kFailover || (wait && !leader())))
    return true;
  const TrueTime since = harness::calm_since(fault_periods());
  return script_->is_joining(node) || (since <= now() && !script_->is_ready_since(node, since));
}

bool ServerCluster::is_calm() const {
  const TrueTime since = harness::calm_since(fault_periods());
  return since <= now() && !is_curing() &&
         serves_again(*script_, lost_nodes(), recorder().history(), since, now());
}

std::optional<NodeId> ServerCluster::leader_from(NodeId node) const {
  return store_observer_ != nullptr ? store_observer_->leader() : script_->leaders().current(node);
}

bool ServerCluster::has_failed_over(const Fault& fault) const {
  return has_script_clients() ? script_->has_failed_over(fault) : Cluster::has_failed_over(fault);
}

void ServerCluster::fault_started(const Fault& fault) {
  script_->note_fault();
  SimCluster::fault_started(fault);
}

}  // namespace plumbline::servers
