#include "real/harness/real_run.h"

#include <algorithm>
#include <fstream>
#include <span>

#include "real/harness/hosts/host_cluster.h"
#include "real/harness/server/client_protocol.h"
#include "real/harness/server/own_check.h"
#include "real/harness/server/script_phases.h"
#include "real/harness/server/script_verdict.h"
#include "scenarios/run/first_writes.h"

namespace plumbline::harness {

using scenarios::Mode;
using scenarios::Scenario;

namespace {

constexpr Duration kWatchEvery = milliseconds(50);
// In safety mode clients are told so long before the end that their last reads should begin.
constexpr Duration kLastReads = seconds(3);

}  // namespace

RealRun::RealRun(const Scenario& scenario, ProcessClusterOptions options)
    : scenario_(scenario), options_(std::move(options)), logs_(options_.directory) {
  if (!options_.former_program.empty()) add_upgrades();
  // Final reads under faults would prove nothing.
  if (options_.is_foreign && !must_recover_) {
    scenario_.mode = Mode::kLiveness;
    scenario_.duration_ms += scenario_.quiet_ms;
  }
}

Duration RealRun::time_for_faults() const {
  const Duration quiet =
      scenario_.mode == Mode::kLiveness ? milliseconds(scenario_.quiet_ms) : kLastReads;
  return std::max(Duration{}, milliseconds(scenario_.duration_ms) - quiet);
}

// An upgrade is an orderly restart, so the nemesis fits it in with the other faults of that node.
void RealRun::add_upgrades() {
  std::uint32_t id = 0;
  for (const Fault& fault : scenario_.faults) id = std::max(id, fault.id);
  options_.first_upgrade = id + 1;
  const Duration step = time_for_faults() / (scenario_.cluster.nodes.low + 1);
  for (std::uint32_t node = 1; node <= scenario_.cluster.nodes.low; ++node) {
    scenario_.faults.push_back({.id = id + node,
                                .kind = FaultKind::kTerminate,
                                .at = step * node,
                                .duration = std::min(seconds(2), step / 2),
                                .nodes = {node}});
  }
}

Status RealRun::run(UniqueFunction<bool()> interrupted,
                    UniqueFunction<void(const RealProgress&)> tick) {
  options_.interrupted = [asked = std::make_shared<UniqueFunction<bool()>>(
                              std::move(interrupted))] { return (*asked)(); };
  const auto open = options_.on_hosts ? HostCluster::open : ProcessCluster::open;
  auto cluster = open(loop_, scenario_, options_);
  if (!cluster) return cluster.error();
  cluster_ = std::move(*cluster);
  if (Status started = cluster_->start_nodes(options_.declared.start_within); !started)
    return started;
  tick_ = std::move(tick);
  nemesis_ = std::make_unique<scenarios::Nemesis>(*cluster_, scenario_.faults);
  if (cluster_->script() != nullptr) {
    cluster_->keep_clients_running();
    logs_.set_reader([this](const auto& log, const auto& line) { read_log_line(log, line); });
    begin_rehearsal(options_.declared, cluster_->recorder().stages());
  }
  cluster_->start_clients();
  write_roles();
  if (const Status rehearsed = rehearse(); !rehearsed) return rehearsed;
  nemesis_->arm();
  faults_began_ = cluster_->now();
  follow_faults();
  watch();
  const auto is_over = [&] {
    interrupted_ = options_.interrupted();
    return interrupted_ || death_ || mistake() || finished() || cluster_->now() >= deadline_;
  };
  while (!is_over()) cluster_->run_until(is_over, seconds(1));
  finished_in_time_ = finished();
  ended_ = cluster_->now();
  nodes_at_end_ = cluster_->describe_nodes();
  cluster_->stop_clients();
  const Status done = cluster_->finish();
  logs_.note_end();
  logs_.follow(ended_);
  if (const auto sentence = mistake()) return Error{Errc::kInvalid, *sentence};
  return done ? run_own_check() : done;
}

// Faults that wait for the server take their time, and a kind that has not reached it comes again.
void RealRun::follow_faults() {
  const TrueTime end = faults_began_ + time_for_faults() + nemesis_->postponed();
  if (cluster_->now() < end) return cluster_->at(end, [this] { follow_faults(); });
  if (!is_paced(scenario_)) return end_of_faults();
  // The evidence of the last fault needs one more turn.
  cluster_->at(cluster_->now() + kWatchEvery, [this, was_done = nemesis_->is_done()] {
    if (!was_done) return follow_faults();
    const std::optional<Fault> again = further_try(scenario_, cluster_->evident_periods());
    if (!again) return end_of_faults();
    nemesis_->add_now(*again);
    follow_faults();
  });
}

// The logs of a node are n1 and n1.NAME.
void RealRun::read_log_line(const std::string& log, const std::string& line) {
  for (const NodeId node : cluster_->nodes()) {
    if (log.substr(0, log.find('.')) != scenarios::name_of(node)) continue;
    cluster_->note_log_line(node, line);
    judge_log_line(options_.declared, log, line, cluster_->recorder());
  }
}

// A history without its final operations could make the check see a loss.
Status RealRun::run_own_check() {
  ScriptObserver* const script = cluster_->script();
  const scenarios::WorkloadSpec& workload = scenario_.workloads.front();
  if (script == nullptr || !script->file().checks(workload.kind) || !finished_in_time_) return {};
  const checker::History& history = cluster_->recorder().history();
  const Result<std::string> call = prepare_own_check(history, options_.directory);
  if (!call) return call.error();
  // It must outlive the command, since its destructor waits for that.
  const std::shared_ptr<Commands> commands = real_commands();
  const std::unique_ptr<Command> check =
      commands->start({}, script->check_command(workload, options_.seed, *call, options_.directory),
                      Commands::Lines::kLogged);
  while (!check->ended() && !interrupted_)
    interrupted_ = loop_.run_until(options_.interrupted, kWatchEvery);
  if (!interrupted_) own_reports_ = read_own_check(history, options_.directory, *check->ended());
  return {};
}

std::optional<std::string> RealRun::mistake() const {
  const ScriptObserver* const script = cluster_->script();
  if (script != nullptr && script->mistake()) return script->mistake();
  return mistake_of_client(cluster_->recorder());
}

Status RealRun::rehearse() {
  scenarios::Recorder& recorder = cluster_->recorder();
  scenarios::Stages& stages = recorder.stages();
  const auto is_over = [&] {
    return !stages.is_rehearsal || options_.interrupted() ||
           stages.rehearsed.size() == cluster_->clients().size();
  };
  while (!is_over()) {
    cluster_->run_until(is_over, kWatchEvery);
    for (const auto& sentence : {cluster_->mistake_at_start(), mistake(),
                                 explain_failed_rehearsal(stages, recorder.history(),
                                                          options_.directory, *real_commands())}) {
      if (sentence) return Error{Errc::kInvalid, *sentence};
    }
  }
  stages.is_rehearsal = false;
  if (cluster_->script() != nullptr) cluster_->script()->count_failovers_anew();
  return {};
}

const char* RealRun::phase() const {
  if (cluster_->recorder().stages().is_rehearsal) return "preflight";
  return in_peace_ ? "final phase" : "faults";
}

void RealRun::write_role(const std::string& name, const std::string& role) {
  if (std::exchange(roles_[name], role) == role) return;
  std::ofstream(options_.directory + "/roles.tsv", std::ios::app)
      << cluster_->now().ns << '\t' << name << '\t' << role << '\n';
}

void RealRun::write_roles() {
  write_role("phase", phase());
  for (const NodeId node : cluster_->nodes())
    write_role(scenarios::name_of(node), cluster_->role_of(node));
}

void RealRun::watch() {
  death_ = cluster_->unexpected_death();
  logs_.follow(cluster_->now());
  write_roles();
  if (healed_at_) follow_ending();
  const auto is_spent = [](const scenarios::ClientSlot& slot) {
    return std::cmp_greater_equal(slot.next_operation, slot.spec.operations.high);
  };
  if (!in_peace_ && !idle_since_ && std::ranges::all_of(cluster_->clients(), is_spent) &&
      cluster_->recorder().open().empty())
    idle_since_ = cluster_->now();
  if (const std::optional<NodeId> leader = cluster_->leader()) {
    leader_changes_ += leader_ && leader_ != leader ? 1 : 0;
    leader_ = leader;
  }
  if (cluster_->script() != nullptr) leader_changes_ = cluster_->script()->leaders().failovers();
  const std::int64_t second = cluster_->now().ns / seconds(1).ns;
  if (tick_ && std::exchange(ticks_, second) != second) {
    RealProgress progress{cluster_->now(), cluster_->recorder().history().operations.size(),
                          cluster_->fault_periods().size(), in_peace_ ? phase() : ""};
    if (const auto wait = nemesis_->waits_for())
      progress.phase = wait == scenarios::Nemesis::Wait::kFailover ? "waiting for a failover"
                                                                   : "waiting for recovery";
    tick_(progress);
  }
  const std::int64_t number = cluster_->now().ns / kWatchEvery.ns;
  cluster_->at(TrueTime{(number + 1) * kWatchEvery.ns}, [this] { watch(); });
}

void RealRun::end_of_faults() {
  if (scenario_.mode == Mode::kLiveness) {
    nemesis_->heal_all();
    healed_at_ = cluster_->now();
    scenarios::Recorder& recorder = cluster_->recorder();
    first_in_peace_ = recorder.history().operations.size();
    // A workload of a user's system may have a limited number of operations.
    const bool goes_on = options_.system->program && cluster_->script() == nullptr;
    for (const checker::Operation& operation : recorder.history().operations) {
      if (goes_on && scenarios::has_written(operation))
        recorder.stages().must_write.insert(operation.process);
    }
    follow_ending();
  }
  cluster_->let_clients_finish();
  in_peace_ = true;
  write_roles();
  // The ending starts a client for each node, which is no slowness of the server.
  deadline_ = cluster_->now() + (milliseconds(scenario_.duration_ms) - time_for_faults()) +
              cluster_->slowest_start_of_client() * (2 * scenario_.cluster.nodes.low);
}

void RealRun::follow_ending() {
  scenarios::Stages& stages = cluster_->recorder().stages();
  const ScriptObserver* const script = cluster_->script();
  stages.absent = nemesis_->outside();
  stages.absent->merge(cluster_->lost_nodes());
  if (script != nullptr && !cluster_->nodes().empty())
    await_members(*script, cluster_->is_curing(), stages);
  const auto in_peace =
      std::span(cluster_->recorder().history().operations).subspan(first_in_peace_);
  if (!stages.must_write.empty() && std::ranges::any_of(in_peace, scenarios::has_written))
    stages.must_write.clear();
}

bool RealRun::finished() const {
  if (!in_peace_ || !cluster_->all_clients_done()) return false;
  if (scenario_.mode == Mode::kSafety) return true;
  const scenarios::Stages& stages = cluster_->recorder().stages();
  if (cluster_->script() != nullptr) return !stages.awaits_nodes;
  const std::set<NodeId>& outside = *stages.absent;
  if (outside.empty()) return cluster_->has_recovered();
  // An observer would wait for the nodes on which a fault stays.
  return std::ranges::none_of(cluster_->nodes(), [&](NodeId node) {
    const bool is_spare = node.value > scenario_.cluster.nodes.low;
    return !is_spare && !outside.contains(node) && !cluster_->is_up(node);
  });
}

}  // namespace plumbline::harness
