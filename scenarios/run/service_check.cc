#include "scenarios/run/service_check.h"

#include <algorithm>
#include <string>
#include <utility>

#include "scenarios/workload/reach.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kLookAtHealthEvery = milliseconds(100);

// Under any other fault a node may be slow, and no store promises to notice that.
bool only_takes_nodes_out(const FaultPeriod& period) {
  switch (period.fault.kind) {
    case FaultKind::kKill:
    case FaultKind::kTerminate:
    case FaultKind::kKillInDiskCall:
    case FaultKind::kPowerLoss:
    case FaultKind::kZoneOutage:
    case FaultKind::kPause:
    case FaultKind::kPartition:
    case FaultKind::kPartialPartition:
    case FaultKind::kDuplicate:
    case FaultKind::kLateDuplicate: return true;
    default: return period.ended != TrueTime::never();
  }
}

// The running nodes that reach `node`. Empty unless they all reach each other, and no others.
std::set<NodeId> side_of(NodeId node, const std::set<NodeId>& running,
                         const sim::Simulation& simulation) {
  const auto reaches = [&](NodeId from, NodeId to) {
    return from == to || !simulation.link(from, to).blocked;
  };
  std::set<NodeId> side = running;
  std::erase_if(side, [&](NodeId other) { return !reaches(other, node); });
  for (const NodeId inside : side) {
    for (const NodeId other : running) {
      const bool belongs = side.contains(other);
      if (reaches(inside, other) != belongs || reaches(other, inside) != belongs) return {};
    }
  }
  return side;
}

}  // namespace

bool ServiceCheck::applies_to(const Scenario& scenario) {
  return std::ranges::any_of(scenario.workloads,
                             [](const WorkloadSpec& one) { return one.served_within_ms > 0; });
}

// Empty if clients need not be served now.
std::set<NodeId> ServiceCheck::serving_nodes() const {
  if (!std::ranges::all_of(cluster_.fault_periods(), only_takes_nodes_out)) return {};
  const sim::Simulation& simulation = cluster_.simulation();
  std::set<NodeId> running;
  for (const NodeId node : cluster_.nodes()) {
    if (cluster_.is_up(node) && !simulation.is_paused(node)) running.insert(node);
  }
  for (const NodeId node : running) {
    std::set<NodeId> side = side_of(node, running, simulation);
    if (!side.empty() && cluster_.must_serve(side)) return side;
  }
  return {};
}

// It also grows if something has begun and ended between two looks.
std::uint64_t ServiceCheck::count_changes() const {
  std::uint64_t count = 0;
  for (const FaultPeriod& period : cluster_.fault_periods()) {
    count += period.ended == TrueTime::never() ? 1 : 2;
  }
  for (const NodeId node : cluster_.nodes()) count += cluster_.simulation().incarnation(node).value;
  return count;
}

void ServiceCheck::after_event() {
  const TrueTime now = cluster_.now();
  if (now < looked_at_ + kLookAtHealthEvery) return;
  looked_at_ = now;
  Period seen{now, now, serving_nodes(), count_changes()};
  if (periods_.empty() || periods_.back().healthy != seen.healthy ||
      periods_.back().changes != seen.changes) {
    periods_.push_back(std::move(seen));
  }
  periods_.back().to = now;
}

std::optional<Violation> ServiceCheck::violation() const {
  for (const ClientSlot& client : cluster_.clients()) {
    if (client.spec.served_within_ms == 0) continue;
    if (auto found = find_long_wait(client)) return found;
    for (const Period& period : periods_) {
      if (auto found = find_failures(client, period)) return found;
    }
  }
  return std::nullopt;
}

std::optional<Violation> ServiceCheck::find_long_wait(const ClientSlot& client) const {
  for (const checker::Operation& operation : cluster_.recorder().history().operations) {
    if (operation.process != client.id || operation.function == checker::Function::kWatch) continue;
    const TrueTime called{operation.invoked_at};
    const TrueTime due = called + milliseconds(client.spec.served_within_ms);
    if (std::min(TrueTime{operation.returned_at}, looked_at_) <= due) continue;
    return Violation{.property = "liveness",
                     .sentence = "c" + std::to_string(client.id) + " called " +
                                 std::string(operation.name()) + " at " + seconds_text(called) +
                                 ", and had neither an answer nor an error at " + seconds_text(due),
                     .at = due,
                     .event = cluster_.event_recorded_at(called),
                     .stuck = "an operation takes too long",
                     .cause = "slow-operation"};
  }
  return std::nullopt;
}

// The nodes have half of the time to notice a fault. After that, the client may still lose one
// operation to each node that is out, and one to a broken connection.
std::optional<Violation> ServiceCheck::find_failures(const ClientSlot& client,
                                                     const Period& period) const {
  const Duration bound = milliseconds(client.spec.served_within_ms);
  const auto is_usable = [&](NodeId node) {
    return is_among_servers(node, client.spec.servers_known, client, cluster_.scenario()) &&
           is_among_servers(node, client.spec.servers_reached, client, cluster_.scenario());
  };
  if (std::ranges::none_of(period.healthy, is_usable) || period.to < period.from + bound)
    return std::nullopt;
  const std::size_t excused = cluster_.nodes().size() - period.healthy.size() + 1;
  TrueTime since = TrueTime::never();
  std::size_t failures = 0;
  for (const checker::Operation& operation : cluster_.recorder().history().operations) {
    const TrueTime called{operation.invoked_at};
    const TrueTime ended{operation.returned_at};
    if (operation.process != client.id || called < period.from || ended > period.to) continue;
    if (operation.outcome == checker::Outcome::kOk) {
      since = TrueTime::never();
      failures = 0;
      continue;
    }
    since = std::min(since, called);
    if (called >= period.from + bound / 2) ++failures;
    if (failures <= excused || ended < since + bound) continue;
    std::string healthy;
    for (const NodeId node : period.healthy) healthy += " " + name_of(node);
    return Violation{.property = "liveness",
                     .sentence = "no operation of c" + std::to_string(client.id) +
                                 " succeeded from " + seconds_text(since) + " to " +
                                 seconds_text(ended) +
                                 ", although these nodes were healthy:" + healthy,
                     .at = ended,
                     .event = cluster_.event_recorded_at(ended),
                     .stuck = "a client is not served",
                     .cause = "not-served"};
  }
  return std::nullopt;
}

}  // namespace plumbline::scenarios
