#include "checker/txn/event_graph.h"

#include <algorithm>
#include <functional>
#include <queue>
#include <utility>

#include "checker/txn/graph.h"

namespace plumbline::checker::txn {

EventGraph::EventGraph(const Compiled& compiled, const Versions& known, Rules demanded)
    : history(compiled),
      versions(known),
      rules(demanded),
      transactions_(static_cast<std::uint32_t>(compiled.transactions.size())),
      shift_(demanded.snapshots ? 1 : 0),
      out_(start(transactions_)),
      in_(out_.size()),
      writers_(compiled.keys.size(), kNone),
      readers_(known.before.size()) {
  for (const Element& element : history.elements) writers_.push_back(element.transaction);
  for (const Versions::Read& read : versions.reads) {
    std::vector<std::uint32_t>& readers = readers_[read.version];
    if (readers.empty() || readers.back() != read.transaction) readers.push_back(read.transaction);
  }
  add_dependencies();
  if (rules.realtime) add_realtime();
  find_open_versions();
}

void EventGraph::add(const Edge& edge) {
  out_[edge.from].push_back(edge);
  in_[edge.to].push_back(edge);
}

void EventGraph::remove_edges_of(std::uint32_t order) {
  const auto follows = [order](const Edge& edge) { return edge.order == order; };
  for_edges(orders[order].older, orders[order].newer, order, [&](const Edge& edge) {
    std::erase_if(out_[edge.from], follows);
    std::erase_if(in_[edge.to], follows);
  });
}

std::uint32_t EventGraph::add_event() {
  out_.emplace_back();
  in_.emplace_back();
  return events() - 1;
}

void EventGraph::add_dependencies() {
  const Graph graph(history, versions, rules.sessions);
  for (std::uint32_t txn = 0; txn < transactions_; ++txn) {
    if (rules.snapshots) add({start(txn), commit(txn)});
    for (const Graph::Edge edge : graph.out(txn)) {
      if (edge.kind() != EdgeKind::kRw) add({commit(txn), start(edge.to()), kNone, edge.kind()});
    }
  }
  // Graph bundles anti-dependencies with two nodes for each writer, which is too many for pruning.
  std::vector<std::vector<std::uint32_t>> replacers(versions.before.size());
  for (std::uint32_t version = 0; version < replacers.size(); ++version) {
    const std::uint32_t before = versions.before[version];
    if (before != kNone && !readers_[before].empty()) replacers[before].push_back(writer(version));
  }
  for (std::uint32_t version = 0; version < replacers.size(); ++version) {
    add_replacers(version, replacers[version]);
  }
}

// REQUIRES: the replacers ascend.
void EventGraph::add_replacers(std::uint32_t version, std::span<const std::uint32_t> replacers) {
  std::uint32_t hub = kNone;
  if (std::min(readers_[version].size(), replacers.size()) > 2) {
    hub = add_event();
    for (const std::uint32_t replacer : replacers) add({hub, commit(replacer)});
  }
  for (const std::uint32_t reader : readers_[version]) {
    if (hub != kNone && !std::ranges::binary_search(replacers, reader)) {
      add({start(reader), hub, kNone, EdgeKind::kRw});
      continue;
    }
    for (const std::uint32_t replacer : replacers) {
      if (replacer != reader) add({start(reader), commit(replacer), kNone, EdgeKind::kRw});
    }
  }
}

// A chain of instants: each follows the returns before it, and precedes the calls after it.
void EventGraph::add_realtime() {
  std::vector<std::pair<std::int64_t, std::uint32_t>> returns;
  for (std::uint32_t txn = 0; txn < transactions_; ++txn) {
    returns.emplace_back(history.transactions[txn].returned_at, txn);
  }
  std::ranges::sort(returns);
  std::uint32_t instant = kNone;
  auto next = returns.begin();
  for (std::uint32_t txn = 0; txn < transactions_; ++txn) {
    const std::int64_t called = history.transactions[txn].invoked_at;
    if (next->first < called) {
      const std::uint32_t last = std::exchange(instant, add_event());
      if (last != kNone) add({last, instant});
    }
    // The loop ends at the return of `txn` at the latest.
    for (; next->first < called; ++next) {
      add({commit(next->second), instant, kNone, EdgeKind::kRealtime});
    }
    if (instant != kNone) add({instant, start(txn)});
  }
}

void EventGraph::find_open_versions() {
  std::vector<std::uint32_t> slot(history.keys.size(), kNone);
  open_.resize(versions.loose_keys.size());
  for (std::uint32_t i = 0; i < open_.size(); ++i) slot[versions.loose_keys[i]] = i;
  for (std::uint32_t element = 0; element < history.elements.size(); ++element) {
    const Element& info = history.elements[element];
    const std::uint32_t version = versions.version_of(element);
    if (slot[info.key] == kNone || !info.last || versions.before[version] == kNone) continue;
    if (versions.place[element] == kNone) open_[slot[info.key]].push_back(version);
  }
}

std::vector<std::uint32_t> EventGraph::sorted(std::span<const std::int64_t> times) const {
  using Entry = std::pair<std::int64_t, std::uint32_t>;
  std::priority_queue<Entry, std::vector<Entry>, std::greater<>> ready;
  const auto release = [&](std::uint32_t event) {
    if (is_auxiliary(event)) {
      ready.emplace(INT64_MIN, event);
    } else {
      ready.emplace(times.empty() ? 0 : times[transaction_of(event)], event);
    }
  };
  std::vector<std::size_t> waiting(events());
  for (std::uint32_t event = 0; event < events(); ++event) {
    waiting[event] = in_[event].size();
    if (waiting[event] == 0) release(event);
  }
  std::vector<std::uint32_t> order;
  while (!ready.empty()) {
    order.push_back(ready.top().second);
    ready.pop();
    for (const Edge& edge : out_[order.back()]) {
      if (--waiting[edge.to] == 0) release(edge.to);
    }
  }
  return order;
}

std::vector<std::uint32_t> positions_in(std::span<const std::uint32_t> order) {
  std::vector<std::uint32_t> positions(order.size());
  for (std::uint32_t i = 0; i < order.size(); ++i) positions[order[i]] = i;
  return positions;
}

}  // namespace plumbline::checker::txn
