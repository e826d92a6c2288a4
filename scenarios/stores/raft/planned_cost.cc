#include "scenarios/stores/raft/planned_cost.h"

#include <utility>

#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "scenarios/spec/timeouts.h"
#include "scenarios/stores/raft/operator_workload.h"
#include "scenarios/stores/raft/replica_system.h"

namespace plumbline::scenarios {
namespace {

// Messages, each with a write and a sync, that must fit into an election timeout.
constexpr std::int64_t kStepsPerTimeout = 40;
// The leader may compact its log between the end of a transfer and the follower's answer.
constexpr int kSnapshotsMax = 3;
// After a reset, an election timeout must cover the new connection and the next heartbeat.
constexpr std::int64_t kReconnectMs = 50;

// Resets, and pauses within the grace, with time to recover before each.
bool has_only_harmless_faults(const Scenario& scenario) {
  const ClusterSpec& cluster = scenario.cluster;
  if (scenario.faults.empty() || grace_ms(cluster) == 0) return false;
  if (scenario.options.contains(kUpgrade) && scenario.option(kUpgrade) != 0) return false;
  if (kReconnectMs + 2 * cluster.heartbeat_ms.low > cluster.election_timeout_ms.low) return false;
  const Duration rest = milliseconds(2 * cluster.election_timeout_ms.low);
  Duration calm_from = seconds(1) + rest;  // after the roll call and the first election
  for (const Fault& fault : scenario.faults) {
    const bool is_short_pause = fault.kind == FaultKind::kPause && !fault.stays &&
                                fault.duration <= milliseconds(grace_ms(cluster));
    if (!is_short_pause && fault.kind != FaultKind::kResetConnections) return false;
    if (fault.at < calm_from) return false;
    calm_from = fault.at + fault.duration + rest;
  }
  return true;
}

}  // namespace

bool PlannedCost::applies_to(const Scenario& scenario) {
  const NetworkSpec& network = scenario.network;
  const Duration step = microseconds(network.latency_us.high + scenario.disk.write_us.high +
                                     scenario.disk.sync_us.high);
  const auto operators = count_operators(scenario);
  const bool is_calm = operators == 0 ? has_only_harmless_faults(scenario)
                                      : operators == 1 && scenario.faults.empty();
  return is_calm && network.loss_ppm.low == 0 && network.slow_ppm.low == 0 &&
         scenario.disk.capacity_kib.low == 0 &&
         step * kStepsPerTimeout <= milliseconds(scenario.cluster.election_timeout_ms.low);
}

std::optional<std::string> PlannedCost::observe(TrueTime now, const raft::Raft& core) {
  const auto last_leader = [this] {
    return raft::describe(leader_) + ", the leader of term " + std::to_string(term_.value);
  };
  if (leader_ && core.term() > (hands_over_ ? term_.next() : term_)) {
    return raft::describe(core.self()) + " begins term " + std::to_string(core.term().value) +
           " without a fault that justifies it, although " + last_leader() +
           (hands_over_ ? ", needs one election to hand over" : ", was not asked to hand over");
  }
  const Duration limit = core.options().election_timeout / 2;
  if (stepped_down_ && now - *stepped_down_ > limit) {
    return "without a fault, the group has no leader for more than " +
           std::to_string(limit.ns / milliseconds(1).ns) + " ms after " + last_leader();
  }
  if (core.leading() != nullptr && core.term() >= term_) {
    observe_leader(core);
    return count_snapshots(core);
  }
  if (core.self() == leader_ && !stepped_down_) stepped_down_ = now;
  return std::nullopt;
}

void PlannedCost::observe_leader(const raft::Raft& core) {
  if (core.term() > term_) *this = PlannedCost();
  leader_ = core.self();
  term_ = core.term();
  hands_over_ |= core.leading()->transfer.to || !raft::is_voter(core.configuration(), leader_);
}

std::optional<std::string> PlannedCost::count_snapshots(const raft::Raft& core) {
  if (core.options().catch_up_entries < core.last_index().value) return std::nullopt;
  for (const raft::Progress& peer : core.leading()->peers) {
    CatchUp& follower = followers_[peer.id];
    if (peer.departing || std::exchange(follower.snapshot, peer.snapshot) == peer.snapshot)
      continue;
    if (++follower.snapshots <= kSnapshotsMax) continue;
    return "without a fault, " + raft::describe(peer.id) + " needs more than " +
           std::to_string(kSnapshotsMax) + " snapshots of " + raft::describe(leader_) +
           " to catch up";
  }
  return std::nullopt;
}

}  // namespace plumbline::scenarios
