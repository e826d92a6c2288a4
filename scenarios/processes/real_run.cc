#include "scenarios/processes/real_run.h"

#include <algorithm>
#include <fstream>
#include <functional>
#include <span>

#include "scenarios/processes/hosts/host_cluster.h"
#include "scenarios/run/first_writes.h"
#include "scenarios/subjects/script/script_phases.h"
#include "scenarios/subjects/script/script_run.h"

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
  script_ = cluster_->script_run();
  const auto run_check = std::bind_front(&RealRun::run_own_check, this);
  if (script_ != nullptr) {
    if (Status starts = script_->try_own_check(options_.directory, run_check); !starts)
      return starts;
  }
  begin();
  watch();
  while (!is_over()) cluster_->run_until([this] { return is_over(); }, seconds(1));
  if (script_ != nullptr) script_->stop();
  finished_in_time_ = finished();
  ended_ = cluster_->now();
  nodes_at_end_ = cluster_->describe_nodes();
  cluster_->stop_clients();
  Status done = cluster_->records().finish(ended_);
  if (const Status finished_hosts = cluster_->finish(); done) done = finished_hosts;
  logs_.note_end();
  logs_.follow(ended_);
  if (const auto sentence = script_ == nullptr ? std::nullopt : script_->mistake())
    return Error{Errc::kInvalid, *sentence};
  if (script_ != nullptr && done)
    own_reports_ = script_->run_own_check(options_.directory, run_check);
  logs_.mask_logs();  // before the report reads them
  return done;
}

void RealRun::begin() {
  if (script_ != nullptr) {
    cluster_->keep_clients_running();
    logs_.set_reader([this](const auto& log, const auto& line) { read_log_line(log, line); });
    return script_->lead(*nemesis_);
  }
  cluster_->start_clients();
  nemesis_->arm();
  faults_began_ = cluster_->now();
  follow_faults();
}

bool RealRun::is_over() {
  interrupted_ = options_.interrupted();
  if (script_ != nullptr) return interrupted_ || script_->must_stop() || script_->has_finished();
  return interrupted_ || death_ || finished() || cluster_->now() >= deadline_;
}

std::pair<TrueTime, TrueTime> RealRun::time_of_faults() const {
  if (script_ == nullptr) return {faults_began_, healed_at_.value_or(ended_)};
  return {script_->began(ScriptRun::Phase::kFaults).value_or(ended_),
          script_->began(ScriptRun::Phase::kRecovery).value_or(ended_)};
}

// Faults that wait for the nodes take their time, and a kind that has not struck comes again.
void RealRun::follow_faults() {
  const TrueTime end = faults_began_ + time_for_faults() + nemesis_->postponed();
  if (cluster_->now() < end) return cluster_->at(end, [this] { follow_faults(); });
  if (!is_paced(scenario_)) return end_of_faults();
  if (nemesis_->is_done()) {
    const std::vector<scenarios::FaultPeriod>& periods = cluster_->fault_periods();
    const std::optional<Fault> again = further_try(scenario_, periods, periods);
    if (!again) return end_of_faults();
    nemesis_->add_now(*again);
  }
  cluster_->at(cluster_->now() + kWatchEvery, [this] { follow_faults(); });
}

// The logs of a node are n1 and n1.NAME.
void RealRun::read_log_line(const std::string& log, const std::string& line) {
  for (const NodeId node : cluster_->nodes()) {
    if (log.substr(0, log.find('.')) != scenarios::name_of(node)) continue;
    cluster_->note_log_line(node, line);
    judge_log_line(options_.declared, log, line, cluster_->recorder());
  }
}

Result<ProcessEnd> RealRun::run_own_check(const ChildOptions& command) {
  // It must outlive the command, since its destructor waits for that.
  const std::shared_ptr<Commands> commands = real_commands();
  const auto check = commands->start({}, command, Commands::Lines::kLogged);
  while (!check->ended() && !interrupted_)
    interrupted_ = loop_.run_until(options_.interrupted, kWatchEvery);
  if (interrupted_) return Error{Errc::kIo, "check() was interrupted"};
  return *check->ended();
}

const char* RealRun::phase() const {
  if (script_ != nullptr && script_->phase() < ScriptRun::Phase::kFaults) return "preflight";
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
  if (script_ != nullptr) {
    in_peace_ = script_->phase() > ScriptRun::Phase::kFaults;
  } else {
    death_ = cluster_->unexpected_death();
    if (healed_at_) follow_ending();
    if (!in_peace_ && !idle_since_ && are_idle(cluster_->clients(), cluster_->recorder()))
      idle_since_ = cluster_->now();
  }
  logs_.follow(cluster_->now());
  cluster_->records().follow(cluster_->now());
  write_roles();
  if (const std::optional<NodeId> leader = cluster_->leader()) {
    leader_changes_ += leader_ && leader_ != leader ? 1 : 0;
    leader_ = leader;
  }
  if (cluster_->script() != nullptr) leader_changes_ = cluster_->script()->leaders().failovers();
  const std::int64_t second = cluster_->now().ns / seconds(1).ns;
  if (tick_ && std::exchange(ticks_, second) != second) {
    RealProgress progress{cluster_->now(), cluster_->recorder().history().operations.size(),
                          cluster_->fault_periods().size(), in_peace_ ? phase() : ""};
    using Wait = scenarios::Nemesis::Wait;
    if (const auto wait = nemesis_->waits_for())
      progress.phase = wait == Wait::kFailover ? "waiting for a failover"
                       : wait == Wait::kEffect ? "waiting for a call to fail"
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
    for (const checker::Operation& operation : recorder.history().operations) {
      if (options_.system->program && scenarios::has_written(operation))
        recorder.stages().must_write.insert(operation.process);
    }
    follow_ending();
  }
  cluster_->let_clients_finish();
  in_peace_ = true;
  write_roles();
  deadline_ = cluster_->now() + (milliseconds(scenario_.duration_ms) - time_for_faults());
}

void RealRun::follow_ending() {
  scenarios::Stages& stages = cluster_->recorder().stages();
  stages.absent = nemesis_->outside();
  stages.absent->merge(cluster_->lost_nodes());
  // Our stores must repair damage, but a server of --launch may refuse its clients.
  const bool has_waited = cluster_->now() > *healed_at_ + milliseconds(scenario_.quiet_ms) / 3;
  const bool gives_up = !options_.launch.empty() && has_waited && !cluster_->has_recovered();
  for (const NodeId node : cluster_->nodes()) {
    if (gives_up && cluster_->is_damaged(node)) stages.absent->insert(node);
  }
  const auto in_peace =
      std::span(cluster_->recorder().history().operations).subspan(first_in_peace_);
  if (!stages.must_write.empty() && std::ranges::any_of(in_peace, scenarios::has_written))
    stages.must_write.clear();
}

bool RealRun::finished() const {
  if (script_ != nullptr || !in_peace_ || !cluster_->all_clients_done()) return false;
  if (scenario_.mode == Mode::kSafety) return true;
  const scenarios::Stages& stages = cluster_->recorder().stages();
  const std::set<NodeId>& outside = *stages.absent;
  if (outside.empty()) return cluster_->has_recovered();
  // An observer would wait for the nodes on which a fault stays.
  return std::ranges::none_of(cluster_->nodes(), [&](NodeId node) {
    const bool is_spare = node.value > scenario_.cluster.nodes.low;
    return !is_spare && !outside.contains(node) && !cluster_->is_up(node);
  });
}

}  // namespace plumbline::harness
