#include "checker/txn/refutation.h"

#include <algorithm>
#include <functional>
#include <map>
#include <queue>
#include <set>
#include <utility>

namespace plumbline::checker::txn {
namespace {

constexpr std::size_t kCyclesCompared = 16;

// Estimates how much a reader must check. An order of a late round has a long proof of its own.
std::uint64_t cost_of(const EventGraph& graph, const EventGraph::Edge& edge) {
  if (edge.kind == EdgeKind::kOn) return 0;
  const std::uint64_t cost = edge.kind == EdgeKind::kRw ? 3 : 2;
  if (edge.order == kNone) return cost;
  return cost + (std::uint64_t{8} << std::min(graph.orders[edge.order].round, 24U));
}

// The cheapest path, with the orders before a round. REQUIRES: there is one.
EventGraph::Path cheapest_path(const EventGraph& graph, std::uint32_t from, std::uint32_t to,
                               std::uint32_t round) {
  using Entry = std::pair<std::uint64_t, std::uint32_t>;
  std::priority_queue<Entry, std::vector<Entry>, std::greater<>> queue;
  std::vector<std::uint64_t> costs(graph.events(), UINT64_MAX);
  std::vector<const EventGraph::Edge*> reached_by(graph.events());
  queue.emplace(0, from);
  while (!queue.empty() && queue.top().first < costs[to]) {
    const auto [cost, event] = queue.top();
    queue.pop();
    if (cost > costs[event]) continue;
    for (const EventGraph::Edge& edge : graph.out(event)) {
      if (edge.order != kNone && graph.orders[edge.order].round >= round) continue;
      const std::uint64_t next = cost + cost_of(graph, edge);
      if (next >= costs[edge.to]) continue;
      reached_by[edge.to] = &edge;
      queue.emplace(costs[edge.to] = next, edge.to);
    }
  }
  EventGraph::Path path = {*reached_by[to]};
  while (path.back().from != from) path.push_back(*reached_by[path.back().from]);
  std::ranges::reverse(path);
  return path;
}

// REQUIRES: the path does not begin at an auxiliary event.
Cycle hops_of(const EventGraph& graph, const EventGraph::Path& path) {
  Cycle hops;
  for (const EventGraph::Edge& edge : path) {
    if (edge.kind != EdgeKind::kOn) hops.push_back({graph.transaction_of(edge.from), 0, edge.kind});
    if (!hops.empty()) hops.back().to = graph.transaction_of(edge.to);
  }
  return hops;
}

}  // namespace

EventGraph::Path find_cycle(const EventGraph& graph) {
  std::vector<bool> sorted(graph.events(), false);
  for (const std::uint32_t event : graph.sorted()) sorted[event] = true;
  // Each event that could not be sorted follows another such event.
  const auto before = [&](std::uint32_t event) {
    return std::ranges::find_if(graph.in(event), [&](auto& edge) { return !sorted[edge.from]; })
        ->from;
  };
  std::uint32_t event = 0;
  while (sorted[event]) ++event;
  for (std::vector<bool> met(graph.events(), false); !met[event]; event = before(event)) {
    met[event] = true;
  }
  while (graph.is_auxiliary(event)) event = before(event);
  std::map<std::uint64_t, EventGraph::Path> by_cost;
  std::vector<std::uint32_t> starts = {event};
  for (std::size_t i = 0; i < std::min(starts.size(), kCyclesCompared); ++i) {
    EventGraph::Path cycle = cheapest_path(graph, starts[i], starts[i], kNone);
    std::uint64_t cost = 0;
    for (const EventGraph::Edge& edge : cycle) {
      cost += cost_of(graph, edge);
      if (edge.order != kNone && std::ranges::count(starts, edge.to) == 0)
        starts.push_back(edge.to);
    }
    by_cost.emplace(cost, std::move(cycle));
  }
  return by_cost.begin()->second;
}

Refutation refute(const EventGraph& graph, const std::vector<EventGraph::Path>& cycles) {
  Refutation proof;
  std::set<std::uint32_t, std::greater<>> needed;
  for (const EventGraph::Path& cycle : cycles) {
    Refutation::Case& one = proof.cases.emplace_back();
    one.cycle = hops_of(graph, cycle);
    for (const EventGraph::Edge& edge : cycle) {
      if (edge.order == kNone) continue;
      const EventGraph::Order& order = graph.orders[edge.order];
      if (order.round == kNone) {
        one.assumed.push_back({order.older, order.newer, {}});
      } else {
        needed.insert(edge.order);
      }
    }
  }
  // A path adds only smaller numbers, which the loop has yet to reach.
  for (const std::uint32_t number : needed) {
    const EventGraph::Order& order = graph.orders[number];
    const EventGraph::Path path = cheapest_path(graph, order.from, order.to, order.round);
    for (const EventGraph::Edge& edge : path) {
      if (edge.order != kNone) needed.insert(edge.order);
    }
    proof.orders.push_back({order.older, order.newer, hops_of(graph, path)});
  }
  std::ranges::reverse(proof.orders);
  return proof;
}

}  // namespace plumbline::checker::txn
