#include "checker/txn/schedule.h"

#include <algorithm>
#include <deque>

namespace plumbline::checker::txn {

Schedule::Schedule(EventGraph& graph, std::vector<std::uint32_t> order, Effort& effort)
    : graph_(graph),
      effort_(effort),
      order_(std::move(order)),
      at_(positions_in(order_)),
      keys_(graph.open_versions()),
      places_(graph.versions.before.size()),
      writes_(graph.transactions()),
      reads_(graph.transactions()),
      visited_(graph.events(), 0),
      reached_by_(graph.events()) {
  for (std::uint32_t key = 0; key < keys_.size(); ++key) {
    std::sort(keys_[key].begin(), keys_[key].end(),
              [&](std::uint32_t a, std::uint32_t b) { return written_at(a) < written_at(b); });
    for (std::uint32_t i = 0; i < keys_[key].size(); ++i) {
      const std::uint32_t version = keys_[key][i];
      places_[version] = {key, i};
      writes_[graph.writer(version)].push_back(version);
      for (const std::uint32_t reader : graph.readers(version)) reads_[reader].push_back(version);
      suspect(version);
    }
  }
}

void Schedule::suspect(std::uint32_t version) {
  effort_.used += 4;
  if (!graph_.rules.snapshots && graph_.readers(version).empty()) return;
  if (!std::exchange(places_[version].suspect, true))
    suspects_.emplace(written_at(version), version);
}

std::optional<Schedule::Overlap> Schedule::find_overlap() {
  for (; !suspects_.empty(); suspects_.pop()) {
    const std::uint32_t version = suspects_.top().second;
    Place& place = places_[version];
    const std::vector<std::uint32_t>& all = keys_[place.key];
    effort_.used += 16 + graph_.readers(version).size();
    if (place.index + 1 < all.size() && distance(version, all[place.index + 1]) > 0) {
      return Overlap{version, all[place.index + 1]};
    }
    place.suspect = false;
  }
  return std::nullopt;
}

std::uint32_t Schedule::distance(std::uint32_t older, std::uint32_t newer) const {
  std::uint32_t most = 0;
  graph_.for_edges(older, newer, kNone, [&](const EventGraph::Edge& edge) {
    if (at_[edge.from] > at_[edge.to]) most = std::max(most, at_[edge.from] - at_[edge.to]);
  });
  return most;
}

std::uint64_t Schedule::count_misses() const {
  std::uint64_t count = 0;
  for (const std::vector<std::uint32_t>& all : keys_) {
    for (auto version = all.begin(); version != all.end(); ++version) {
      for (const std::uint32_t reader : graph_.readers(*version)) {
        const auto missed = [&](std::uint32_t other) {
          return written_at(other) < at_[graph_.start(reader)];
        };
        count += std::partition_point(version + 1, all.end(), missed) - (version + 1);
      }
    }
  }
  return count;
}

EventGraph::Path Schedule::add(const EventGraph::Edge& edge) {
  if (at_[edge.from] > at_[edge.to]) {
    // Either the target moves forward or the source back, whichever takes fewer events along.
    std::vector<std::uint32_t> events;
    bool forward = true;
    for (std::size_t count = 1; !collect(edge, forward, count, events); forward = !forward) {
      if (events.back() == (forward ? edge.from : edge.to)) return cycle_through(edge);
      if (!forward) count *= 2;
    }
    move(events, forward ? edge.from : edge.to, forward);
  }
  graph_.add(edge);
  return {};
}

// Finds the events between the ends of the edge that follow its target, or precede its source.
// Returns false if there are too many, or as soon as the other end is one of them.
bool Schedule::collect(const EventGraph::Edge& edge, bool forward, std::size_t count_max,
                       std::vector<std::uint32_t>& events) {
  const std::uint32_t low = at_[edge.to];
  const std::uint32_t high = at_[edge.from];
  events = {forward ? edge.to : edge.from};
  visited_[events[0]] = ++walks_;
  for (std::size_t i = 0; i < events.size(); ++i) {
    const auto& edges = forward ? graph_.out(events[i]) : graph_.in(events[i]);
    effort_.used += 4 + edges.size();
    for (const EventGraph::Edge& next : edges) {
      const std::uint32_t event = forward ? next.to : next.from;
      if (at_[event] < low || at_[event] > high || visited_[event] == walks_) continue;
      visited_[event] = walks_;
      events.push_back(event);
      if (events.size() > count_max || event == edge.from || event == edge.to) return false;
    }
  }
  return true;
}

// REQUIRES: the edge closes a cycle.
EventGraph::Path Schedule::cycle_through(const EventGraph::Edge& edge) {
  std::deque<const EventGraph::Edge*> now = {&edge};
  std::deque<const EventGraph::Edge*> with_another_choice;
  for (++walks_; visited_[edge.from] != walks_; now.pop_front()) {
    if (now.empty()) now.swap(with_another_choice);
    const std::uint32_t event = now.front()->to;
    if (std::exchange(visited_[event], walks_) == walks_) continue;
    reached_by_[event] = now.front();
    effort_.used += 4 + 2 * graph_.out(event).size();
    for (const EventGraph::Edge& next : graph_.out(event)) {
      if (at_[next.to] > at_[edge.from] || visited_[next.to] == walks_) continue;
      const bool chosen = next.order != kNone && graph_.orders[next.order].round == kNone;
      (chosen ? with_another_choice : now).push_back(&next);
    }
  }
  EventGraph::Path cycle = {*reached_by_[edge.from]};
  while (cycle.back().from != edge.from) cycle.push_back(*reached_by_[cycle.back().from]);
  std::ranges::reverse(cycle);
  return cycle;
}

// Moves the events of the last walk just past another one. They keep their order.
void Schedule::move(std::vector<std::uint32_t>& events, std::uint32_t past, bool forward) {
  const std::int64_t step = forward ? 1 : -1;
  const std::int64_t end = at_[past] + step;
  std::int64_t free = at_[events[0]];
  const auto put = [&](std::uint32_t event) {
    order_[free] = event;
    at_[event] = static_cast<std::uint32_t>(free);
    free += step;
  };
  effort_.used += (end - free) * step / 2;
  events.clear();
  for (std::int64_t at = free; at != end; at += step) {
    if (visited_[order_[at]] == walks_) {
      events.push_back(order_[at]);
    } else {
      put(order_[at]);
    }
  }
  for (const std::uint32_t event : events) put(event);
  for (auto event = events.rbegin(); event != events.rend(); ++event) {
    if (graph_.is_auxiliary(*event)) continue;
    const std::uint32_t txn = graph_.transaction_of(*event);
    for (const std::uint32_t version : writes_[txn]) move_version(version, forward);
    for (const std::uint32_t version : reads_[txn]) suspect(version);
  }
}

void Schedule::move_version(std::uint32_t version, bool forward) {
  std::vector<std::uint32_t>& all = keys_[places_[version].key];
  std::uint32_t& i = places_[version].index;
  if (i > 0) suspect(all[i - 1]);
  while (forward ? i + 1 < all.size() : i > 0) {
    std::uint32_t& other = all[forward ? i + 1 : i - 1];
    if ((written_at(other) < written_at(version)) != forward) break;
    std::swap(other, all[i]);
    std::swap(places_[all[i]].index, i);
    ++effort_.used;
  }
  if (i > 0) suspect(all[i - 1]);
  suspect(version);
}

}  // namespace plumbline::checker::txn
