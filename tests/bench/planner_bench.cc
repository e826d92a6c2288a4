// The planner's core alone, with 200 nodes and 100,000 partitions of 28 to 56 MiB. A round is
// compared with one copy of the registry, as a snapshot makes it.

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <set>
#include <string>
#include <vector>

#include "nodes/base/hash.h"
#include "tests/bench/measure.h"
#include "tests/nodes/partition/paper_store.h"

namespace plumbline::bench {
namespace {

using planner::PaperStore;

constexpr std::uint32_t kNodes = 200;
constexpr std::uint32_t kJoining = 20;
constexpr std::uint32_t kZones = 5;
constexpr std::size_t kPartitions = 100'000;

PaperStore make_store() {
  std::uint64_t bits = 1;
  std::vector<PaperStore::Sketch> sketches(kPartitions);
  for (PaperStore::Sketch& sketch : sketches) {
    sketch.bytes = (28 + (bits = mix(bits + 1)) % 29) * planner::kMib;
    for (std::set<std::uint32_t> zones; zones.size() < 3;) {
      const auto node = static_cast<std::uint32_t>(1 + (bits = mix(bits + 1)) % kNodes);
      if (zones.insert(node % kZones).second) sketch.nodes.push_back(node);
    }
  }
  return {kNodes, sketches};
}

// The fewest bytes that must arrive at nodes to get from the first loads to the last, and to equal
// ones.
void print_minimum(const planner::Plan& first, const planner::Plan& last, double moved) {
  std::vector<double> loads;
  double mean = 0;
  for (const auto& one : last.loads) {
    if (one.state() == "up") mean += loads.emplace_back(mib(one.bytes()));
  }
  mean /= static_cast<double>(loads.size());
  double to_last = 0;
  double to_equal = 0;
  for (std::size_t i = 0; i < first.loads.size(); ++i) {
    if (first.loads[i].state() != "up") continue;
    to_last += std::max(0.0, mib(last.loads[i].bytes()) - mib(first.loads[i].bytes()));
    to_equal += std::max(0.0, mean - mib(first.loads[i].bytes()));
  }
  std::ranges::sort(loads);
  std::printf("  moved %.0f GiB: %.2f times the minimum for these loads, %.2f for equal ones\n",
              moved / 1024, moved / to_last, moved / to_equal);
  std::printf("  nodes end with %.3f to %.3f times the mean\n", loads.front() / mean,
              loads.back() / mean);
}

void settle(const char* title, PaperStore& store) {
  for (planner::NodeReport& node : store.survey.nodes)
    node.zone = std::to_string(node.node % kZones);
  const planner::Plan first = store.plan();
  std::vector<double> rounds;
  double moved = 0;
  for (bool is_at_rest = false; !is_at_rest;) {
    const auto start = Steady::now();
    const planner::Plan plan = store.plan();
    rounds.push_back(seconds_since(start) * 1000);
    for (const planner::Step& step : plan.steps) {
      moved += mib(step.copied_bytes);
      store.take(step);
    }
    is_at_rest = plan.steps.empty();
  }
  const auto start = Steady::now();
  const mkv::RegistryState copy = store.registry.save();
  const double copying = seconds_since(start) * 1000;
  std::ranges::sort(rounds);
  std::printf("%s: %zu rounds, median %.0f ms, longest %.0f ms\n", title, rounds.size(),
              at_part(rounds, 0.5), rounds.back());
  std::printf("  the median is %.2f times a copy of the registry, which has %.1f MiB\n",
              at_part(rounds, 0.5) / copying, mib(copy.ByteSizeLong()));
  print_minimum(first, store.plan(), moved);
}

void kill_first_node(PaperStore& store) {
  store.node(1).health = planner::Health::kDead;
  for (const auto& [start, one] : store.registry.placements()) {
    std::uint32_t& leader = store.report(one.shape()).leader;
    if (leader == 1) leader = std::max(one.replicas(0).node(), one.replicas(1).node());
  }
}

}  // namespace
}  // namespace plumbline::bench

int main() {
  using namespace plumbline::bench;
  PaperStore store = make_store();
  settle("from random places", store);
  store.add_nodes(kJoining);
  settle("20 nodes join", store);
  kill_first_node(store);
  settle("a node dies", store);
}
