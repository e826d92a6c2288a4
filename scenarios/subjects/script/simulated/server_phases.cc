// The part of ServerCluster that drives the run of its script, and tells it who leads.

#include <fcntl.h>

#include <algorithm>
#include <string>

#include "scenarios/processes/launch/host_paths.h"
#include "scenarios/subjects/script/script_phases.h"
#include "scenarios/subjects/script/simulated/server_cluster.h"
#include "scenarios/system/preflight_progress.h"
#include "sim/linux/hosts/recall.h"
#include "sim/simulated_code.h"
#include "sim/vitals.h"

namespace plumbline::servers {
namespace {

constexpr trace::Kind kFaultsBegin{"run.faults_begin", "the servers are ready; the faults begin"};

constexpr Duration kWatchEvery = milliseconds(50);
constexpr Duration kWritesWithin = seconds(15);

// The service of Antithesis would declare the assertions of the code there.
constexpr const char* kCatalogFolder = "/opt/antithesis/catalog";

bool has_code_for_catalog(hosts::Hosts& hosts, NodeId node) {
  return hosts::recall(hosts, kCatalogFolder, [&](const hosts::RootOf& root_of) {
    return harness::open_on_host(root_of(node), kCatalogFolder, O_PATH).get() >= 0;
  });
}

// Whether a fault after `since` may have let another node take over without the knowledge of the
// leader. A custom fault may do anything.
bool may_hide_successor(const std::vector<scenarios::FaultPeriod>& periods, TrueTime since,
                        NodeId leader) {
  using enum scenarios::FaultFamily;
  return std::ranges::any_of(periods, [&](const scenarios::FaultPeriod& period) {
    const Fault& fault = period.fault;
    const scenarios::FaultShape& shape = shape_of(fault.kind);
    const bool is_local = shape.targets == scenarios::Targets::kNodes &&
                          (shape.family == kProcess || shape.family == kDisk) &&
                          fault.kind != FaultKind::kOwn && fault.kind != FaultKind::kZoneOutage;
    return period.ended > since && fault.kind != FaultKind::kPreempt &&
           (!is_local || std::ranges::contains(fault.nodes, leader.value));
  });
}

}  // namespace

bool ServerCluster::take_over_phases(scenarios::Nemesis& nemesis,
                                     const std::function<void()>& end_faults) {
  nemesis_ = &nemesis;
  end_faults_ = end_faults;
  return true;
}

// No event runs afterwards, so the nemesis may end here.
Status ServerCluster::run_preflight() {
  scenarios::Nemesis idle(*this, {});
  nemesis_ = &idle;
  start_everything();
  const auto has_passed = [this] { return run_ && run_->phase() == Phase::kFaults; };
  simulation().run_until(has_passed);
  nemesis_ = nullptr;
  if (has_passed()) return try_own_check();
  std::optional<programs::Failure> failed = failure();
  if (failed && failed->verdict == scenarios::RunVerdict::kLiveness)
    failed->stacks = take_stacks({});
  const std::string text = failed ? harness::explain_early_failure(*failed, kLogFolder)
                                  : "the start of the servers was cut short";
  return Error{Errc::kInvalid, remarks_.explain(text, failed ? failed->node : "") + tally_.lines()};
}

void ServerCluster::begin_run() {
  const auto start_clients = [this] {
    for (const NodeId node : nodes()) {
      if (has_code_for_catalog(commands_->hosts(), node))
        tally_.expect_catalog(simulation().name(node), std::string("has ") + kCatalogFolder);
    }
    for (const scenarios::ClientSlot& slot : clients())
      simulation().start(NodeId(kFirstClient + slot.id - 1));
  };
  if (has_test_commands()) prepare_commands();
  run_ = std::make_unique<harness::ScriptRun>(harness::ScriptWorld{
      *this, scenario(), recorder(), *script_, script_clients_, server_->addresses, clients(),
      fault_periods(), kLogFolder, file().declared().start_within, start_clients, end_faults_,
      [this](NodeId node) { return disk_was_damaged(node); },
      [this](std::size_t period) { return encounters_->count(period) > 0; }, store_observer_,
      [this] { return encounters_->describe(); }, [this] { end_boot(); }});
  run_->lead(*nemesis_);
  encounters_.emplace(
      *this, nemesis_->torment(),
      scenarios::Encounters::Options{
          // Without clients, a service may write all its data when it starts.
          .counts_writes_of =
              [this](NodeId node) { return has_test_commands() || run_->counts_writes_of(node); },
          .data_prefix = area_of({}).prefix,
          .on_io_error = [this](NodeId node) { run_->note_io_error(node); },
          .on_lost_write = [this](NodeId node) { run_->note_damage(node); }});
}

void ServerCluster::follow_logs() {
  for (auto& [node, state] : nodes_state_) {
    if (!simulation().is_up(node) || file().declared().logs.empty()) continue;
    state.logs.follow(commands_->hosts().root_of(node), node, file().declared().logs,
                      [this, host = node](const std::string& name, const std::string& bytes) {
                        const std::string own = file().name_of(host) + name.substr(name.find('.'));
                        commands_->add_output(host, kLogFolder + ("/" + own) + ".log", bytes);
                      });
  }
}

void ServerCluster::watch() {
  is_interrupted_ = sim::vitals != nullptr && sim::vitals->is_interrupted;
  if (is_interrupted_) return simulation().abort_run("an interrupt");
  for (const NodeId node : nodes()) {
    if (simulation().is_up(node)) launch_if_due(node);
  }
  if (!is_in_shared_boot_) follow_logs();
  // Some runs of test commands begin here, and others when the setup is reported.
  if (has_test_commands() && run_->phase() == Phase::kStart && script_->has_recovered() &&
      !std::exchange(were_ready_, true))
    park_boot();
  if (crash_run_) watch_crash_points();
  if (!script_->polls())
    script_->expire_answers(harness::calm_since(fault_periods()), is_readiness_read());
  const Phase before = run_->phase();
  run_->step();
  if (before != Phase::kFaults && run_->phase() == Phase::kFaults) {
    simulation().tell(kFaultsBegin);
    if (const auto ms = scenario().on_hosts().poll_interval_ms)
      script_->set_poll_interval(milliseconds(*ms));
  }
  const std::string boot = run_->phase() < Phase::kFaults ? run_->describe_boot() : "";
  if (sim::vitals != nullptr) sim::vitals->set_boot(boot);
  if (!boot.empty() || crash_run_) {
    scenarios::PreflightProgress::note_state(
        now(), [&] { return boot.empty() ? "runs the workload" : boot; });
  }
  if (run_->must_stop())
    return simulation().abort_run(failure() ? failure()->property
                                            : "the time for the final phase is up");
  at(now() + kWatchEvery, [this] { watch(); });
}

void ServerCluster::at_end() {
  if (run_ && is_in_shared_boot_) follow_logs();
  if (run_) run_->stop();
}

bool ServerCluster::is_leader_awaited() const {
  if (!file().knows_leader()) return false;
  if (run_->phase() < Phase::kFaults) return !leader();
  const auto wait = nemesis_->waits_for();
  const bool hunts = std::ranges::any_of(fault_periods(), [](const auto& period) {
    return period.fault.kind == FaultKind::kLeaderHunt && period.ended == TrueTime::never();
  });
  return hunts || wait == scenarios::Nemesis::Wait::kFailover || (wait && !leader());
}

// Whether a fault or the final phase depends on the readiness of all nodes at this moment.
bool ServerCluster::is_readiness_read() const {
  const auto is_mistake = [](const Fault& fault) {
    return family_of(fault.kind) == scenarios::FaultFamily::kOperator;
  };
  const auto strikes_in_service = [](const WaitingCrash& one) { return one.fault.only.empty(); };
  return run_->phase() > Phase::kFaults || std::ranges::any_of(scenario().faults, is_mistake) ||
         (harness::calm_since(fault_periods()) <= now() &&
          (nemesis_->waits_for() == scenarios::Nemesis::Wait::kRecovery ||
           std::ranges::any_of(waiting_crashes_, strikes_in_service)));
}

// The success of a client cannot stand for ready(), which may demand more: a replica that has lost
// its primary still serves reads.
harness::Questions ServerCluster::questions_for(NodeId node) const {
  const TrueTime calm = harness::calm_since(fault_periods());
  const bool is_calm = calm <= now();
  const bool awaits_leader = is_up(node) && is_leader_awaited();
  const bool joins = is_up(node) && script_->is_joining(node);
  if (script_->polls()) {
    const bool is_late = run_->phase() < Phase::kFaults
                             ? !script_->is_ready(node)
                             : is_calm && !script_->is_ready_since(node, calm);
    const bool is_awaited = awaits_leader || joins || (is_up(node) && is_late);
    return {.ready = is_awaited, .leader = is_awaited};
  }
  const TrueTime recent = now() - harness::ScriptObserver::kAnswerHoldsFor;
  const bool is_unready = is_up(node) && !script_->is_ready(node);
  const bool is_read = is_unready || run_->is_suspect(node) || is_readiness_read();
  const bool ready = joins || (awaits_leader && is_unready) ||
                     (is_read && (script_->asked_ready(node) < recent ||
                                  (is_calm && is_up(node) && !script_->is_still_ready(node))));
  const harness::Leaders& leaders = script_->leaders();
  if (!file().knows_leader() || !is_up(node))
    return {.ready = ready, .leader = leaders.leads(node)};

  // To count failovers, the leader is asked after each fault and now and then. The other nodes are
  // asked after a start, and unless the leader would know of a successor.
  const TrueTime asked = script_->asked_leader(node);
  const std::optional<NodeId> sole = leaders.sole();
  const bool may_lead = !sole || sole == node || asked == TrueTime() || leaders.is_silent(node) ||
                        may_hide_successor(fault_periods(), asked, *sole);
  const bool is_due = asked == TrueTime() || asked < recent || (is_calm && asked < calm);
  // Only ready() shows whether a former leader follows, or just fails to answer.
  if (leaders.is_silent(node) && script_->was_ready(node) &&
      (awaits_leader || is_due || script_->asked_ready(node) < asked))
    return {.ready = true, .leader = true};
  return {.ready = ready,
          .leader = (ready || script_->was_ready(node)) && (awaits_leader || (may_lead && is_due))};
}

std::optional<NodeId> ServerCluster::leader_from(NodeId node) const {
  return store_observer_ != nullptr ? store_observer_->leader() : script_->leaders().current(node);
}

bool ServerCluster::has_failed_over(const Fault& fault) const {
  return has_script_clients() ? script_->has_failed_over(fault) : Cluster::has_failed_over(fault);
}

// No fault of a disk waits for a service that writes no file, or only when it starts.
bool ServerCluster::has_met(const Fault& fault) const {
  const bool has_had_time = run_->began(Phase::kFaults).value_or(now()) + kWritesWithin < now();
  const auto writes_nothing = [&](std::uint32_t node) {
    return !nodes_state_.at(NodeId(node)).has_written_in_service &&
           (has_had_time || std::ranges::contains(scenario().on_hosts().without_files, node));
  };
  return run_->has_met(fault) || (!file().services().empty() && !fault.nodes.empty() &&
                                  std::ranges::all_of(fault.nodes, writes_nothing));
}

void ServerCluster::fault_started(const Fault& fault) {
  script_->note_fault();
  SimCluster::fault_started(fault);
}

}  // namespace plumbline::servers
