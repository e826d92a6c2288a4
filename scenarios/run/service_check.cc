#include "scenarios/run/service_check.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "scenarios/spec/timeouts.h"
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

// These faults show neither in the state of a node nor in that of its links.
bool has_hidden_fault(const SimCluster& cluster, NodeId node) {
  return std::ranges::any_of(cluster.fault_periods(), [&](const FaultPeriod& period) {
    using enum FaultKind;
    const Fault& fault = period.fault;
    const bool is_struck = fault.nodes.empty() || std::ranges::contains(fault.nodes, node.value);
    // The connections of a machine that has lost its power stay silent until they time out.
    const bool is_recent = cluster.now() < period.started + sim::Options().dead_peer_timeout;
    const auto shares_zone = [&](std::uint32_t other) {
      return cluster.zone_of(NodeId(other)) == cluster.zone_of(node);
    };
    switch (fault.kind) {
      case kStall:
      case kUnusualPath:
      case kLateMessage:
      case kLostAnswer: return is_struck && period.ended == TrueTime::never();
      case kDiskLies: return is_struck;
      case kPowerLoss: return is_recent && is_struck;
      case kPowerLossAll: return is_recent;
      case kZoneOutage: return is_recent && std::ranges::any_of(fault.nodes, shares_zone);
      default: return false;
    }
  });
}

bool is_silent(const network::LinkState& link) { return link.blocked || link.clogged; }

}  // namespace

bool ServiceCheck::applies_to(const SimCluster& cluster) {
  return cluster.promises_service() ||
         std::ranges::any_of(cluster.scenario().workloads,
                             [](const WorkloadSpec& one) { return one.served_within_ms > 0; });
}

// Leaves out the node with the most bad links, until no link is bad.
std::set<NodeId> ServiceCheck::find_healthy() const {
  const auto is_bad = [this](NodeId from, NodeId to) {
    const network::LinkState& link = cluster_.simulation().link(from, to);
    return is_silent(link) || link.loss_ppm != 0 || link.extra_delay_max != Duration() ||
           cluster_.has_link_changed(from, to, looked_at_);
  };
  std::set<NodeId> healthy;
  for (const NodeId node : cluster_.nodes()) {
    const bool is_spared = cluster_.promises_service() && has_hidden_fault(cluster_, node);
    if (!is_spared && cluster_.is_healthy(node)) healthy.insert(node);
  }
  const auto harm_of = [&](NodeId node) {
    const auto bad = std::ranges::count_if(healthy, [&](NodeId other) {
      return other != node && (is_bad(node, other) || is_bad(other, node));
    });
    return std::pair(bad, !needed_.contains(node));
  };
  while (!healthy.empty()) {
    const auto worst = std::ranges::max_element(healthy, {}, harm_of);
    if (harm_of(*worst).first == 0) break;
    healthy.erase(worst);
  }
  return healthy;
}

bool ServiceCheck::is_away(NodeId node, const std::set<NodeId>& healthy) const {
  const sim::Simulation& simulation = cluster_.simulation();
  const auto is_cut_off = [&](NodeId other) {
    return other != node && is_silent(simulation.link(node, other)) &&
           is_silent(simulation.link(other, node)) &&
           !cluster_.has_link_changed(node, other, looked_at_);
  };
  return !simulation.is_up(node) || simulation.is_paused(node) ||
         std::ranges::all_of(healthy, is_cut_off);
}

// The time of a quorum begins again when a node that it may wait for, such as its leader, becomes
// unhealthy. It does not run until that node is away, or no longer needed.
void ServiceCheck::follow_quorum(const std::set<NodeId>& healthy, bool is_quorum) {
  const TrueTime now = cluster_.now();
  const TrueTime settled{now.ns - settling_time(cluster_.scenario()).ns / 2};
  std::set<NodeId> quorum;
  for (const NodeId node : cluster_.nodes()) {
    auto& [start, since] = healthy_since_[node];
    const Incarnation latest = cluster_.simulation().incarnation(node);
    if (std::exchange(start, latest) != latest || !healthy.contains(node)) since = now;
    if (since < settled) quorum.insert(node);
    const bool was_needed = needed_.erase(node) != 0;
    if (!is_away(node, healthy) && cluster_.may_hold_up_others(node)) needed_.insert(node);
    if (!is_quorum || (since == now && (was_needed || needed_.contains(node)))) quorum_since_ = now;
  }
  if (quorum_since_ >= settled || !std::ranges::includes(quorum, needed_) ||
      (quorum != healthy && !cluster_.must_serve(quorum)))
    quorum.clear();
  // The change may have come at any time since the last look.
  if (quorums_.rbegin()->second != quorum) quorums_[looked_at_] = std::move(quorum);
}

std::set<NodeId> ServiceCheck::find_quorum_of(const sim::Request& request) const {
  if (request.ended > looked_at_) return {};
  auto one = std::prev(quorums_.upper_bound(request.began));
  const std::set<NodeId>& first = one->second;
  for (; one != quorums_.end() && one->first <= request.ended; ++one) {
    if (!one->second.contains(request.server)) return {};
  }
  return first;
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
  Period seen{now, now, find_healthy(), count_changes()};
  const bool is_quorum = cluster_.must_serve(seen.healthy);
  if (cluster_.promises_service()) follow_quorum(seen.healthy, is_quorum);
  const auto is_clear = [&](NodeId node) {
    return seen.healthy.contains(node) || is_away(node, seen.healthy);
  };
  if (!is_quorum || !std::ranges::all_of(cluster_.fault_periods(), only_takes_nodes_out) ||
      !std::ranges::all_of(cluster_.nodes(), is_clear))
    seen.healthy.clear();
  looked_at_ = now;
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
