#include "real/harness/real_run.h"

#include <algorithm>

#include "checker/check.h"
#include "scenarios/run/check_options.h"
#include "scenarios/run/first_writes.h"

namespace plumbline::harness {

using scenarios::Mode;
using scenarios::RunResult;
using scenarios::RunVerdict;
using scenarios::Scenario;

namespace {

constexpr Duration kStartLimit = seconds(20);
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
    : scenario_(scenario), options_(std::move(options)) {}

Status RealRun::run(UniqueFunction<bool()> interrupted,
                    UniqueFunction<void(const RealProgress&)> tick) {
  auto cluster = ProcessCluster::open(loop_, scenario_, options_);
  if (!cluster) return cluster.error();
  cluster_ = std::move(*cluster);
  if (const Status started = cluster_->start_nodes(kStartLimit); !started) return started;
  tick_ = std::move(tick);
  nemesis_ = std::make_unique<scenarios::Nemesis>(*cluster_, scenario_.faults);
  nemesis_->arm();
  cluster_->start_clients();
  const TrueTime start = cluster_->now();
  const Duration whole = milliseconds(scenario_.duration_ms);
  const Duration quiet =
      scenario_.mode == Mode::kLiveness ? milliseconds(scenario_.quiet_ms) : kLastReads;
  cluster_->at(start + std::max(Duration{}, whole - quiet), [this] { end_of_faults(); });
  watch();
  loop_.run_until(
      [&] {
        interrupted_ = interrupted();
        return interrupted_ || death_ || finished();
      },
      whole);
  finished_in_time_ = finished();
  ended_ = cluster_->now();
  nodes_at_end_ = cluster_->describe_nodes();
  cluster_->recorder().run_ended();
  return {};
}

void RealRun::watch() {
  death_ = cluster_->unexpected_death();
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
  const auto outside = nemesis_->outside();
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
