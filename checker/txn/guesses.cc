#include "checker/txn/guesses.h"

#include <algorithm>
#include <functional>
#include <queue>
#include <utility>

namespace plumbline::checker::txn {
namespace {

// Times are integers, so that all machines search alike. This is the distance of two neighbours.
constexpr std::int64_t kTick = 256;
constexpr std::int64_t kPullMax = 1 << 16;
constexpr int kSmoothingRounds = 30;

// Links each reader with its writers, and each transaction with its neighbours in the session.
class Links {
 public:
  explicit Links(const EventGraph& graph) : links_(graph.transactions()) {
    std::vector<std::int64_t> writes(graph.history.keys.size(), 0);
    for (const Element& element : graph.history.elements) ++writes[element.key];
    for (const Versions::Read& read : graph.versions.reads) {
      if (graph.versions.is_initial(read.version)) continue;
      // A version of a key with many writes is soon replaced.
      const std::int64_t count = writes[graph.versions.key_of(graph.history, read.version)];
      link(read.transaction, graph.writer(read.version), 1 + graph.transactions() / count);
    }
    std::vector<EventGraph::Edge> sessions;
    for (std::uint32_t txn = 0; txn < graph.transactions(); ++txn) {
      for (const EventGraph::Edge& edge : graph.out(graph.commit(txn))) {
        if (edge.kind == EdgeKind::kSession) sessions.push_back(edge);
      }
    }
    const auto clients = static_cast<std::int64_t>(graph.transactions() - sessions.size());
    for (const EventGraph::Edge& edge : sessions) {
      link(graph.transaction_of(edge.from), graph.transaction_of(edge.to), clients);
    }
  }

  // Sets the times of a connected group, which must be kNever, to the distances from one member.
  // Returns the group, the nearest first.
  std::vector<std::uint32_t> measure_from(std::uint32_t first, Times& times) const {
    using Entry = std::pair<std::int64_t, std::uint32_t>;
    std::priority_queue<Entry, std::vector<Entry>, std::greater<>> queue;
    std::vector<std::uint32_t> group;
    queue.emplace(times[first] = 0, first);
    while (!queue.empty()) {
      const auto [time, txn] = queue.top();
      queue.pop();
      if (time > times[txn]) continue;
      group.push_back(txn);
      for (const Link& link : links_[txn]) {
        const std::int64_t next = time + link.length * kTick;
        if (next < times[link.other]) queue.emplace(times[link.other] = next, link.other);
      }
    }
    return group;
  }

  // Moves each transaction to where its links expect it, and spreads the group evenly again.
  void smooth(std::vector<std::uint32_t>& group, Times& times) const {
    for (int round = 0; round < kSmoothingRounds; ++round) {
      for (const std::uint32_t txn : group) {
        std::int64_t sum = times[txn];
        std::int64_t pulls = 1;
        for (const Link& link : links_[txn]) {
          sum += link.pull * times[link.other];
          pulls += link.pull;
        }
        times[txn] = sum / pulls;
      }
      spread(group, times);
    }
  }

 private:
  static void spread(std::vector<std::uint32_t>& group, Times& times) {
    std::stable_sort(group.begin(), group.end(),
                     [&](std::uint32_t a, std::uint32_t b) { return times[a] < times[b]; });
    std::int64_t time = 0;
    for (const std::uint32_t txn : group) times[txn] = time += kTick;
  }

  struct Link {
    std::uint32_t other = 0;
    std::int64_t length = 0;  // The expected number of transactions between both.
    std::int64_t pull = 0;
  };

  void link(std::uint32_t a, std::uint32_t b, std::int64_t length) {
    const std::int64_t pull = 8 + kPullMax / length / length;
    links_[a].push_back({b, length, pull});
    links_[b].push_back({a, length, pull});
  }

  std::vector<std::vector<Link>> links_;
};

// Whether the times of a group run against the depths.
bool is_reversed(std::span<const std::uint32_t> group, const Times& depths) {
  std::int64_t rise = 0;
  for (std::size_t i = 0; i < group.size() / 2; ++i) {
    rise += depths[group[group.size() - 1 - i]] - depths[group[i]];
  }
  return rise < 0;
}

}  // namespace

Times times_by_clock(const EventGraph& graph) {
  Times times;
  for (const Transaction& txn : graph.history.transactions) {
    const std::int64_t length = txn.returned_at == kNever ? 0 : txn.returned_at - txn.invoked_at;
    times.push_back(txn.invoked_at + length / 2);
  }
  return times;
}

// A transaction without a write runs as early as it can.
Times times_by_values(const EventGraph& graph) {
  Times times(graph.transactions(), INT64_MIN);
  for (const Element& element : graph.history.elements) {
    if (element.value->is_int()) times[element.transaction] = element.value->number();
  }
  return times;
}

Times times_by_depth(const EventGraph& graph) {
  const std::vector<std::uint32_t> order = graph.sorted();
  Times before(graph.events(), 0);
  Times after(graph.events(), 0);
  for (const std::uint32_t event : order) {
    for (const EventGraph::Edge& edge : graph.in(event)) {
      before[event] = std::max(before[event], before[edge.from] + 1);
    }
  }
  for (auto event = order.rbegin(); event != order.rend(); ++event) {
    for (const EventGraph::Edge& edge : graph.out(*event)) {
      after[*event] = std::max(after[*event], after[edge.to] + 1);
    }
  }
  Times times;
  for (std::uint32_t txn = 0; txn < graph.transactions(); ++txn) {
    times.push_back(before[graph.start(txn)] - after[graph.commit(txn)]);
  }
  return times;
}

// Groups without a link between them run one after the other.
Times times_by_nearness(const EventGraph& graph) {
  const Links links(graph);
  const Times depths = times_by_depth(graph);
  Times times(graph.transactions(), kNever);
  Times scratch = times;
  std::int64_t time = 0;
  for (const std::uint32_t event : graph.sorted(depths)) {
    if (graph.is_auxiliary(event) || times[graph.transaction_of(event)] != kNever) continue;
    const std::uint32_t end = links.measure_from(graph.transaction_of(event), scratch).back();
    std::vector<std::uint32_t> group = links.measure_from(end, times);
    links.smooth(group, times);
    if (is_reversed(group, depths)) std::ranges::reverse(group);
    for (const std::uint32_t txn : group) times[txn] = ++time;
  }
  return times;
}

}  // namespace plumbline::checker::txn
