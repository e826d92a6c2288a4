#include "real/harness/real_run.h"

#include <algorithm>

#include "checker/check.h"
#include "real/harness/hosts/host_cluster.h"
#include "real/harness/server/client_protocol.h"
#include "scenarios/run/check_options.h"
#include "scenarios/run/first_writes.h"

namespace plumbline::harness {

using scenarios::Mode;
using scenarios::RunResult;
using scenarios::RunVerdict;
using scenarios::Scenario;

namespace {

constexpr Duration kStartLimit = seconds(60);
constexpr Duration kWatchEvery = milliseconds(50);
constexpr std::int64_t kWatchesPerTick = 20;
// In safety mode clients are told so long before the end that their last reads should begin.
constexpr Duration kLastReads = seconds(3);

void take(RunResult& result, RunVerdict verdict, const std::string& property,
          const std::string& sentence) {
  result.verdict = verdict;
  result.property = property;
  result.sentence = sentence;
}

}  // namespace

RealRun::RealRun(const Scenario& scenario, ProcessClusterOptions options)
    : scenario_(scenario), options_(std::move(options)), logs_(options_.directory) {
  if (!options_.former_program.empty()) add_upgrades();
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
  const auto open = options_.on_hosts ? HostCluster::open : ProcessCluster::open;
  auto cluster = open(loop_, scenario_, options_);
  if (!cluster) return cluster.error();
  cluster_ = std::move(*cluster);
  if (const Status started = cluster_->start_nodes(kStartLimit); !started) return started;
  tick_ = std::move(tick);
  nemesis_ = std::make_unique<scenarios::Nemesis>(*cluster_, scenario_.faults);
  nemesis_->arm();
  cluster_->start_clients();
  const TrueTime start = cluster_->now();
  const Duration whole = milliseconds(scenario_.duration_ms);
  cluster_->at(start + time_for_faults(), [this] { end_of_faults(); });
  watch();
  loop_.run_until(
      [&] {
        interrupted_ = interrupted();
        return interrupted_ || death_ || mistake_of_client(cluster_->recorder()) || finished();
      },
      whole);
  finished_in_time_ = finished();
  ended_ = cluster_->now();
  nodes_at_end_ = cluster_->describe_nodes();
  cluster_->recorder().run_ended();
  logs_.follow(ended_);
  if (const auto mistake = mistake_of_client(cluster_->recorder()))
    return Error{Errc::kInvalid, *mistake};
  return cluster_->finish();
}

void RealRun::watch() {
  death_ = cluster_->unexpected_death();
  logs_.follow(cluster_->now());
  if (const std::optional<NodeId> leader = cluster_->leader()) {
    leader_changes_ += leader_ && leader_ != leader ? 1 : 0;
    leader_ = leader;
  }
  const std::int64_t number = cluster_->now().ns / kWatchEvery.ns;
  if (tick_ && number % kWatchesPerTick == 0) {
    tick_({.now = cluster_->now(),
           .operations = cluster_->recorder().history().operations.size(),
           .faults = cluster_->fault_periods().size()});
  }
  cluster_->at(TrueTime{(number + 1) * kWatchEvery.ns}, [this] { watch(); });
}

void RealRun::end_of_faults() {
  if (scenario_.mode == Mode::kLiveness) {
    nemesis_->heal_all();
    healed_at_ = cluster_->now();
  }
  cluster_->let_clients_finish();
  in_peace_ = true;
}

bool RealRun::finished() const {
  if (!in_peace_ || !cluster_->all_clients_done()) return false;
  if (scenario_.mode == Mode::kSafety) return true;
  std::set<NodeId> outside = nemesis_->outside();
  for (const NodeId node : cluster_->nodes()) {
    if (cluster_->is_lost(node)) outside.insert(node);
  }
  if (outside.empty()) return cluster_->has_recovered();
  // An observer would wait for the nodes on which a fault stays.
  return std::ranges::none_of(cluster_->nodes(), [&](NodeId node) {
    const bool is_spare = node.value > scenario_.cluster.nodes.low;
    return !is_spare && !outside.contains(node) && !cluster_->is_up(node);
  });
}

// ---- judging ----

RunResult RealRun::judge() const {
  RunResult result;
  tally(result);
  result.history = cluster_->recorder().history();
  result.first_writes = scenarios::first_writes(result.fault_periods, result.history, std::nullopt);
  result.checked = checker::check_history(
      result.history, scenarios::check_options(scenario_, healed_at_, options_.system->check));
  decide(result);
  return result;
}

void RealRun::tally(RunResult& result) const {
  result.ended = ended_;
  result.fault_periods = cluster_->fault_periods();
  result.unused_overrides = cluster_->random().unused_overrides();
  scenarios::add_tallies(result, cluster_->recorder().history(), *nemesis_);
}

void RealRun::decide(RunResult& result) const {
  if (const checker::Report* found = result.checked.finding();
      found != nullptr && found->verdict == checker::Verdict::kInvalid) {
    take(result, RunVerdict::kViolation, found->property, found->sentence);
    result.at = TrueTime{found->to};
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
    return take(result, RunVerdict::kLiveness, "liveness", *what);
  }
  if (const checker::Report* found = result.checked.finding(); found != nullptr) {
    return take(result, RunVerdict::kIndeterminate, found->property, found->sentence);
  }
  if (const auto why = scenarios::vacuous(result)) {
    take(result, RunVerdict::kIndeterminate, "vacuous", *why);
  }
}

// R-raft-19, R-raft-20, R-raft-24, on processes.
std::optional<std::string> RealRun::stuck() const {
  if (scenario_.mode != Mode::kLiveness || finished_in_time_) return std::nullopt;
  std::string what = std::to_string(scenario_.quiet_ms / 1000) + " s after the last fault";
  for (const scenarios::ClientSlot& slot : cluster_->clients()) {
    if (!slot.done) what += "; c" + std::to_string(slot.id) + " has not finished";
  }
  return what + " at " + scenarios::seconds_text(ended_) + "; " + nodes_at_end_;
}

}  // namespace plumbline::harness
