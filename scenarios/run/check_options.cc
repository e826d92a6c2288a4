#include "scenarios/run/check_options.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "nodes/world/client_wait.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::scenarios {
namespace {

constexpr std::int64_t kPpmPerThousandth = 1'000;
// After the last fault: how late a server may be with a change, and a lease with its end. A new
// leader extends all leases, so their end may be due only some seconds after the last fault.
constexpr Duration kCatchUp = seconds(4);
constexpr Duration kLeaseBound = seconds(6);
// How late a cache of the controller may be: it notices after 5 s that its stream is dead.
constexpr Duration kCacheBound = seconds(7);

// The nemesis adds up the drifts that one node has at a time. It may start a fault later than
// planned, so any of them may meet.
std::int64_t drift_ppm_max(const Scenario& drawn) {
  constexpr std::int64_t kBoundPpmMax = 999'000;
  std::int64_t most = drawn.clock.drift_ppm_max.low;
  std::map<std::pair<std::uint32_t, bool>, std::int64_t> sums;  // by node, and whether it is fast
  for (const Fault& fault : drawn.faults) {
    if (fault.kind != FaultKind::kClockDrift) continue;
    most = std::max(most, std::abs(fault.amount));
    for (const std::uint32_t node : fault.nodes)
      most = std::max(most, sums[{node, fault.amount > 0}] += std::abs(fault.amount));
  }
  return std::min(most, kBoundPpmMax);
}

}  // namespace

checker::CheckOptions check_options(const Scenario& drawn, std::optional<TrueTime> healed) {
  return check_options(drawn, healed, {});
}

checker::CheckOptions check_options(const Scenario& drawn, std::optional<TrueTime> healed,
                                    checker::CheckOptions options) {
  const std::int64_t drift = drift_ppm_max(drawn);
  bool recovers = healed.has_value();
  for (const Fault& fault : drawn.faults) recovers = recovers && !fault.stays;
  options.mvcc.drift_thousandths = (drift + kPpmPerThousandth - 1) / kPpmPerThousandth;
  if (!recovers && !(healed && drawn.strict)) return options;
  for (const NodeId node : nodes_with_staying_faults(drawn))
    options.mvcc.disturbed.insert(name_of(node));
  if (std::ranges::any_of(drawn.workloads, &WorkloadSpec::gives_up) && has_little_memory(drawn))
    healed = *healed + kStallMax;  // until then, abandoned answers may take all of it
  options.mvcc.quiet_from = healed->ns;
  options.mvcc.catch_up_ns = kCatchUp.ns;
  options.mvcc.lease_bound_ns = kLeaseBound.ns;
  if (!recovers) return options;  // a history does not say which server a cache follows
  options.caches.quiet_from = options.caches.connected_from = healed->ns;
  options.caches.staleness_bound_ns = kCacheBound.ns;
  return options;
}

}  // namespace plumbline::scenarios
