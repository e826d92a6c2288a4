#include "scenarios/swarm/alternating_faults.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "scenarios/spec/scenario_file.h"
#include "scenarios/swarm/swarm.h"
#include "scenarios/swarm/swarm_faults.h"

namespace plumbline::scenarios {
namespace {

// A ring takes one fault for each link that it cuts.
constexpr std::size_t kRingNodesMax = 9;

// Each node reaches a majority, but not all reach the same one.
std::vector<Fault> overlapping_majorities(std::vector<std::uint32_t> nodes) {
  const std::size_t all = nodes.size();
  if (all == 3 || all > kRingNodesMax) {
    nodes.resize(all / 2 + 1);
    return {{.kind = FaultKind::kBridgePartition, .nodes = nodes}};
  }
  std::vector<Fault> cuts;
  for (std::size_t high = 0; high < all; ++high) {
    for (std::size_t low = 0; low < high; ++low) {
      if (std::min(high - low, all - high + low) > (all / 2 + 1) / 2)
        cuts.push_back({.kind = FaultKind::kPartialPartition, .nodes = {nodes[low], nodes[high]}});
    }
  }
  return cuts;
}

// The faults of one turn, without their times.
std::vector<Fault> draw_turn(FaultKind kind, std::size_t all, const Key& key, KeyedRandom& random) {
  const bool splits = kind == FaultKind::kPartition;
  if (splits && all == 1) return {};
  std::vector<std::uint32_t> nodes;
  for (std::uint32_t node = 1; node <= all; ++node) {
    nodes.push_back(node);
    std::swap(nodes.back(), nodes[random.below(key.of("turn.node").with(node), node)]);
  }
  const std::size_t sizes[] = {1, (all - 1) / 3, (all - 1) / 2, all, all / 2 + 1};
  const std::size_t size = sizes[random.below(key.of("turn.size"), !splits ? 5 : all > 2 ? 4 : 1)];
  if (splits && size == all) return overlapping_majorities(nodes);
  nodes.resize(std::max<std::size_t>(1, size));
  return {{.kind = kind, .nodes = nodes}};
}

}  // namespace

Scenario draw_with_alternating_faults(Scenario scenario, KeyedRandom& random) {
  const std::vector<FaultKind> kinds = std::exchange(scenario.swarm, std::nullopt)->kinds;
  Scenario drawn = draw(scenario, random);
  const Duration end = faults_end(drawn);
  const Duration gap_max = milliseconds(2 * *drawn.program->fault_interval_ms);
  const auto draw_gap = [&](const Key& key, Duration most) {
    return milliseconds(1 + random.between(key, Duration{}, most).ns / milliseconds(1).ns);
  };
  const auto nodes = static_cast<std::size_t>(drawn.cluster.nodes.low);
  std::uint32_t id = 0;
  for (const Fault& own : drawn.faults) id = std::max(id, own.id);
  std::set<FaultKind> by_chance;
  for (const FaultKind kind : kinds) {
    Duration at = draw_gap(Key("turn.first", name_of(kind)), std::min(gap_max, end) / 2);
    for (std::uint64_t turn = 0; at < end; ++turn) {
      const Key key = Key("turn.duration", name_of(kind)).with(turn);
      const Duration duration = std::min(draw_gap(key, gap_max), end - at);
      for (const Fault& fault : draw_turn(kind, nodes, key, random)) {
        drawn.faults.push_back({++id, fault.kind, at, duration, fault.nodes});
        by_chance.insert(fault.kind);
      }
      at = at + duration + draw_gap(key.of("turn.calm"), gap_max);
    }
  }
  std::ranges::sort(drawn.faults, by_time);
  drawn.drawn_kinds.assign(by_chance.begin(), by_chance.end());
  return drawn;
}

}  // namespace plumbline::scenarios
