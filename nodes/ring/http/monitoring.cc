#include "nodes/ring/http/monitoring.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include "nodes/base/why.h"
#include "nodes/ring/peers.h"
#include "nodes/ring/repair.h"
#include "nodes/service/directory/listed_nodes.h"

namespace plumbline::ring {
namespace {

constexpr Duration kLookAtReportsEvery = milliseconds(20);

// A write first reads the versions, from owners that are whole.
service::Problem find_missing_quorum(const Node& node) {
  const LocalKVRepo& local = node.local();
  if (local.stamp() == 0) return because(why::kNoRing, "this node does not know the ring yet");
  std::set<NodeId> reachable;
  std::set<NodeId> whole;
  std::string missing;
  for (const NodeId id : local.record().nodes()) {
    const bool is_self = id == node.options().self.node;
    if (is_self ? local.is_trusted() : node.repair().is_reachable(id)) reachable.insert(id);
    if (is_self ? local.is_trusted() && local.state().whole : node.repair().is_serving(id)) {
      whole.insert(id);
    } else {
      missing += "; node " + std::to_string(id.value) +
                 (is_self || reachable.contains(id) ? " is not whole yet" : " does not answer");
    }
  }
  const auto can_write = [&](const quorum::Owners& owners) {
    return owners.count([&](NodeId id) { return reachable.contains(id); }) >= owners.quorums.write;
  };
  const auto has_quorums = [&](const hash_ring::Range& range) {
    const quorum::Owners& readers = range.plan.readers;
    return readers.count([&](NodeId id) { return whole.contains(id); }) >= readers.quorums.read &&
           can_write(readers) && can_write(range.plan.others);
  };
  if (std::ranges::all_of(local.layout().ranges(), has_quorums)) return std::nullopt;
  return because(why::kNodesMissing, "keys have no quorum") + missing;
}

// With each new view of the ring, a node forgets the reports of the others until the next arrive.
service::Problem check_quorum(Yield& yield, World& world, const Node& node) {
  const Instant end = world.clock.now() + node.options().interval;
  for (;;) {
    service::Problem problem = find_missing_quorum(node);
    if (!problem || world.clock.now() >= end) return problem;
    world.tasks.sleep_until(yield, world.clock.now() + kLookAtReportsEvery);
  }
}

service::Problem check_disks(const Node& node) {
  if (node.local().is_full()) return because(why::kDiskFull, "the disk is full");
  if (node.local().stamp() == 0) return std::nullopt;
  for (const hash_ring::Range& range : node.local().layout().ranges()) {
    if (node.remote().lacks_space(range.plan))
      return because(why::kDiskFull, "the disks of too many other nodes are full");
  }
  return std::nullopt;
}

}  // namespace

void add_monitoring(service::Front& front, World& world, const Node& node) {
  front.set_identity([&node] {
    return http1::NamedStore{node.local().record().identity, node.local().is_restored()};
  });
  const auto refusal = [&node]() -> service::Problem {
    if (node.peers().rival() == 0) return std::nullopt;
    return describe_second_ring(node.options(), node.peers().rival()).detail;
  };
  front.refuse_while(refusal, {"/status", "/ring", "/peer"});
  const auto hold = [&node]() -> service::Problem {
    const std::optional<std::string> awaited = node.peers().find_awaited();
    return awaited ? "this node " + directory::describe_wait(*awaited) : awaited;
  };
  front.hold_while(hold, {"/peer/", "/members", "/addresses", "/updateMe"});
  front.probes().add(
      {"quorum", [&world, &node](Yield& yield) { return check_quorum(yield, world, node); }});
  front.probes().add({.name = "disk_space",
                      .run = [&node](Yield&) { return check_disks(node); },
                      .is_quiet = true,
                      .is_apart = true});
  front.add_metrics([&node](service::MetricsText& text) {
    text.gauge("plumbline_log_disk_full", "1 if writes are refused for lack of space.")
        .add(node.local().is_full());
  });
}

}  // namespace plumbline::ring
