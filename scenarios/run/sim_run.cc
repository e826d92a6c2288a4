#include "scenarios/run/sim_run.h"

#include <algorithm>
#include <utility>

#include "scenarios/run/cause_check.h"
#include "scenarios/run/hooked_cluster.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/reload_check.h"
#include "scenarios/run/rest_check.h"
#include "scenarios/run/restore_check.h"
#include "scenarios/run/run_inputs.h"
#include "scenarios/run/service_check.h"
#include "scenarios/spec/fault_kinds.h"

#include "scenarios/run/sim_details.h"
#include "sim/trace/trace_details.h"
#include "sim/vitals.h"

namespace plumbline::scenarios {
namespace {

constexpr trace::Kind kFaultsOver{"run.faults_over",
                                  "the final phase begins; {a} faults were scheduled"};

constexpr trace::Kind kFuture{"run.future", "the run continues under the seed {a:x}"};

const trace::Probe kStopped{"run.majority_damaged_and_stopped", trace::Probe::Need::kOptional};

// Far above what any scenario needs; a run that comes here is livelocked.
constexpr std::uint64_t kEventsMax = 20'000'000;
// In safety mode clients are told so long before the end that their last reads should begin.
constexpr Duration kLastReads = seconds(3);
constexpr Duration kSupervisorWaits = seconds(1);

// Whole pages, and enough for the simulator's own calls.
std::size_t stack_bytes_of(const System& system) {
  return (std::max<std::size_t>(system.stack_kib, 32) + 3) / 4 * 4096;
}

std::unique_ptr<SimCluster> make_cluster(const System& system, const Scenario& scenario,
                                         sim::Options options) {
  options.serve_libc = system.serve_libc;
  if (system.make_cluster) return system.make_cluster(system, scenario, std::move(options));
  if (system.leader_term) {
    return std::make_unique<HookedCluster>(system, scenario, std::move(options));
  }
  return std::make_unique<SimCluster>(system, scenario, std::move(options));
}

// In the last round, not even chance may explain a failure.
void end_chance_losses(sim::Simulation& simulation, const NetworkSpec& spec) {
  const network::LinkSettings steady{.delay_min = microseconds(spec.latency_us.low),
                                     .delay_max = microseconds(spec.latency_us.high)};
  for (const NodeId from : simulation.nodes()) {
    for (const NodeId to : simulation.nodes()) {
      if (from != to) simulation.set_link_settings(from, to, steady);
    }
  }
}

}  // namespace

Duration final_phase_of(const Scenario& scenario) {
  const Duration quiet =
      scenario.mode == Mode::kLiveness ? milliseconds(scenario.quiet_ms) : kLastReads;
  return std::max(Duration{}, milliseconds(scenario.duration_ms) - quiet);
}

std::set<FaultKind> possible_kinds(const RunRequest& request) {
  const auto cluster = make_cluster(*request.system, request.scenario, sim_options(request));
  std::set<FaultKind> kinds;
  for (const FaultShape& shape : fault_shapes()) {
    if ((is_simulated(shape.kind) || request.scenario.subject().has_hosts) &&
        cluster->can(shape.kind))
      kinds.insert(shape.kind);
  }
  return kinds;
}

sim::Options sim_options(const RunRequest& request) {
  const Scenario& scenario = request.scenario;
  sim::Options options;
  options.seed = request.seed;
  options.overrides = request.overrides;
  options.trace = request.trace;
  options.events_max = kEventsMax;
  if (request.system != nullptr) options.stack_bytes = stack_bytes_of(*request.system);
  options.network = {
      .delay_min = microseconds(scenario.network.latency_us.low),
      .delay_max = microseconds(scenario.network.latency_us.high),
      .tail_ppm = static_cast<std::uint32_t>(scenario.network.slow_ppm.low),
      .tail_max = microseconds(scenario.network.slow_latency_us.low),
      .loss_ppm = static_cast<std::uint32_t>(scenario.network.loss_ppm.low),
      .duplicate_ppm = static_cast<std::uint32_t>(scenario.network.duplicate_ppm.low),
  };
  options.stream_window_bytes = static_cast<std::uint64_t>(scenario.network.window_bytes.low);
  options.connection_threads =
      static_cast<std::size_t>(scenario.network.connection_threads.value_or(0).low);
  options.disk.write_min = microseconds(scenario.disk.write_us.low);
  options.disk.write_max = microseconds(scenario.disk.write_us.high);
  options.disk.sync_min = microseconds(scenario.disk.sync_us.low);
  options.disk.sync_max = microseconds(scenario.disk.sync_us.high);
  if (scenario.disk.capacity_kib.low != 0) {
    options.disk.capacity_bytes = static_cast<std::uint64_t>(scenario.disk.capacity_kib.low) * 1024;
  }
  options.disk.torn_block_ppm = static_cast<std::uint32_t>(scenario.disk.torn_block_ppm.low);
  if (scenario.disk.file_system == FileSystem::kPosix)
    options.disk.file_system = sim::FileSystemRules::kPosix;
  options.clock.drift_ppm_max = static_cast<std::uint32_t>(scenario.clock.drift_ppm_max.low);
  options.clock.wall_offset_max = milliseconds(scenario.clock.offset_ms_max.low);
  return options;
}

SimRun::SimRun(const RunRequest& request)
    : scenario_(request.scenario),
      sought_failure_(request.sought_failure),
      owned_cluster_(make_cluster(*request.system, scenario_, sim_options(request))),
      cluster_(*owned_cluster_),
      nemesis_(cluster_, scenario_.faults),
      futures_(request.futures) {
  sim::Simulation& simulation = cluster_.simulation();
  sim::TraceDetails* const details = simulation.trace().details();
  if (details != nullptr) {
    details->labels.insert(request.system->labels.begin(), request.system->labels.end());
    details->mishaps.set_find_fault([this](sim::Harm harm, NodeId from, NodeId to) {
      return find_harming_fault(cluster_, nemesis_.torment(), harm, from, to);
    });
  }
  if (RestoreCheck::applies_to(cluster_)) restore_ = std::make_shared<RestoreCheck>(cluster_);
  if (scenario_.reload && !restore_) reload_ = std::make_shared<ReloadCheck>(cluster_);
  if (scenario_.strict) rest_ = std::make_shared<RestCheck>(cluster_);
  if (ServiceCheck::applies_to(cluster_)) service_ = std::make_shared<ServiceCheck>(cluster_);
  if (scenario_.strict || cluster_.promises_service())
    causes_ = std::make_shared<CauseCheck>(cluster_, service_.get());
  simulation.set_after_event([this, details, checks = request.check_invariants](NodeId node) {
    if (details != nullptr) record_node_state(cluster_, node);
    if (checks) damage_.after_event(node);
    if (is_reloading() && restore_ && checks) cluster_.after_event_at_rest(node);
    if (causes_) causes_->note_facts(node);
    if (is_reloading()) return;
    if (service_) service_->after_event();
    if (causes_) causes_->after_event();
    if (!checks) return;
    cluster_.after_event(node);
    cluster_.memory().after_event(node);
  });
  if (request.check_invariants) {
    simulation.set_on_message([this](NodeId from, std::string_view kind, BytesView payload) {
      if (!is_reloading()) cluster_.message_sent(from, kind, payload);
    });
  } else {
    cluster_.recorder().reference().reset();  // it would not follow the run
  }
  simulation.set_on_halt(
      [this](NodeId node, const std::string& reason) { node_halted(node, reason); });
  if (!cluster_.take_over_phases(nemesis_, [this] { end_of_faults(); })) {
    end_ = TrueTime{} + milliseconds(scenario_.duration_ms);
    simulation.schedule(TrueTime{} + final_phase_of(scenario_), [this] { end_of_faults(); });
    nemesis_.arm();
  }
  if (sim::vitals != nullptr) {
    sim::vitals->event_time_max = request.system->event_time_max;
    sim::vitals->stack_bytes = stack_bytes_of(*request.system);
  }
  if (request.before_start) request.before_start(*this);
  const sim::TimedScope timed;
  cluster_.start_everything();
}

void SimRun::end_of_faults() {
  cluster_.simulation().tell(kFaultsOver, scenario_.faults.size());
  if (scenario_.mode == Mode::kLiveness) nemesis_.heal_all();
  if (scenario_.strict) end_chance_losses(cluster_.simulation(), scenario_.network);
  cluster_.set_faults_over();
  in_peace_ = true;
  peace_at_ = cluster_.now();
  if (scenario_.recovery_timeouts > 0) ask_for_recovery();
  if (scenario_.steady_timeouts > 0) ask_for_steady_terms();
}

sim::Stop SimRun::advance(TrueTime limit, std::uint64_t event) {
  const sim::TimedScope timed;
  sim::Simulation& simulation = cluster_.simulation();
  const auto end = [&] {
    const Duration overtime =
        rest_ ? cluster_.excuses().overtime() + rest_->overtime() : Duration();
    return std::min(limit, end_ + overtime);
  };
  const std::function<bool()> done = [&] {
    if (observer_) observer_();
    begin_next_ending();
    if (in_peace_ && nemesis_.waits_for_members() && all_is_well()) well_at_ = cluster_.now();
    return simulation.events() >= event || finished();
  };
  while (!futures_.empty() && TrueTime{} + futures_.front().at <= end()) {
    const sim::Stop stop = simulation.run_until(done, TrueTime{} + futures_.front().at);
    if (stop != sim::Stop::kTime) return stop;
    begin_future(futures_.front());
    futures_.erase(futures_.begin());
  }
  sim::Stop stop = simulation.run_until(done, std::max(end(), simulation.now()));
  while (stop == sim::Stop::kTime && simulation.now() < end())
    stop = simulation.run_until(done, end());
  // Once they have begun, the last checks of a strict run have their own limits of time.
  const bool goes_on = stop == sim::Stop::kTime && rest_ && rest_->has_begun() && limit > end();
  return goes_on ? simulation.run_until(done, limit) : stop;
}

void SimRun::begin_next_ending() {
  if (!is_reloading()) {
    if ((!rest_ && !reload_) || !has_settled()) return;
    if (rest_ && !rest_->has_checked_idle_nodes(nemesis_.outside())) return;
    if (rest_ && rest_->restart_clients_with_forms_left()) return;
    end_checks();
    if (rest_) rest_->begin(nemesis_.outside());
  }
  if (restore_ && rest_->is_done()) restore_->advance();
  if (!reload_ || reload_->has_begun() || (rest_ && !rest_->is_done())) return;
  if (rest_) reload_->before_restart([this] { rest_->read_all_books(); });
  reload_->begin(nemesis_.outside());
}

void SimRun::begin_future(const Future& future) {
  cluster_.simulation().tell(kFuture, future.seed);
  cluster_.random().continue_with(future.seed);
  cluster_.note_future();
  nemesis_.replan(scenario_.faults);
}

void SimRun::branch(const Future& future, const std::vector<Fault>& faults) {
  PLUMB_ASSERT(futures_.empty() && cluster_.now() == TrueTime{} + future.at);
  scenario_.faults = faults;
  begin_future(future);
}

void SimRun::run() {
  advance(TrueTime::never());
  if (scenario_.mode == Mode::kLiveness && !all_is_well() && cluster_.has_stopped_for_damage()) {
    cluster_.simulation().trace().reached(kStopped);
  }
  if (!is_reloading()) end_checks();
  if (restore_) cluster_.recorder().run_ended();
  if (rest_) rest_->compare_with_restart();
  if (causes_) uncaused_ = std::exchange(causes_, nullptr)->judge();
}

void SimRun::end_checks() {
  cluster_.recorder().run_ended();
  cluster_.at_end();
  if (std::ranges::any_of(scenario_.faults, &Fault::stays))
    cluster_.excuses().skip("the bounds on caches and plans, because a fault stays");
}

bool SimRun::is_reloading() const {
  return rest_ ? rest_->has_begun() : reload_ && reload_->has_begun();
}

RunResult SimRun::break_off() {
  cluster_.recorder().run_ended();
  RunResult result;
  tally(result);
  result.history = cluster_.recorder().history();
  if (scenario_.subject().is_foreign)
    result.history = masked_history(scenario_, std::move(result.history));
  return result;
}

void SimRun::run_to_event(std::uint64_t event) { advance(TrueTime::never(), event); }

bool SimRun::run_to_time(TrueTime time) {
  return advance(time) == sim::Stop::kTime && cluster_.now() == time;
}

void SimRun::node_halted(NodeId node, const std::string& reason) {
  if (unjustified_halt_ || cluster_.has_open_mistake(node)) return;
  const bool is_restored = restore_ && node == RestoreCheck::kRestored;
  if (!is_restored && cluster_.may_halt(node, reason)) {
    // An error of an earlier fault may show only when the node has work again. Whoever supervises
    // it starts it then, and this time nothing may be wrong.
    const bool names_error = reason.find(Error{Errc::kIo, ""}.message()) != std::string::npos;
    const bool is_for_error =
        cluster_.disk_was_tormented(node) && (names_error || !cluster_.disk_was_damaged(node));
    if (!in_peace_ || !is_for_error || !restarted_in_peace_.insert(node).second) return;
    cluster_.simulation().schedule(cluster_.now() + kSupervisorWaits,
                                   [this, node] { cluster_.start(node); });
    return;
  }
  const std::string cause = !is_restored && cluster_.disk_was_damaged(node)
                                ? "because of damage that it must repair: "
                                : "although its disk had no fault: ";
  sim::Simulation& simulation = cluster_.simulation();
  unjustified_halt_ = Violation{.property = "liveness",
                                .sentence = simulation.name(node) + " halted " + cause + reason,
                                .at = simulation.now(),
                                .event = simulation.events(),
                                .cause = "halt/" + gist_of(reason)};
  simulation.abort_run("unjustified halt");
}

std::string SimRun::describe_nodes() const {
  const sim::TimedScope timed;
  const sim::Simulation& simulation = cluster_.simulation();
  std::string text;
  for (const NodeId node : cluster_.nodes()) {
    text += simulation.name(node) + "." + std::to_string(simulation.incarnation(node).value) + " ";
    if (simulation.is_up(node)) {
      text += cluster_.describe(node);
    } else {
      const std::string& reason = simulation.halted(node);
      text += reason.empty() ? "down" : "halted: " + reason;
    }
    text += simulation.is_paused(node) ? " (paused)\n" : "\n";
  }
  return text;
}

}  // namespace plumbline::scenarios
