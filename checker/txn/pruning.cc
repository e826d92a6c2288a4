#include "checker/txn/pruning.h"

#include <algorithm>
#include <bit>
#include <functional>

namespace plumbline::checker::txn {
namespace {

constexpr std::size_t kAncestorWordsMax = std::size_t{16} << 20;  // 128 MiB.
// A round visits all events. The search is quicker if a round finds less than one order for this
// number of them.
constexpr std::size_t kEventsPerOrder = 500;

constexpr std::uint64_t bit_at(std::uint32_t position) { return std::uint64_t{1} << position % 64; }

// For each event, the set of events with a path to it, as bits by position in a sorted order. If
// the memory is too small for all, a set has only the nearest positions.
class Ancestors {
 public:
  explicit Ancestors(std::size_t events)
      : width_(std::min(events / 64, kAncestorWordsMax / (events + 1)) + 1),
        words_(events * width_) {}

  // REQUIRES: the earlier positions are set, and `parents` descend.
  void set(std::uint32_t position, std::span<const std::uint32_t> parents, Effort& effort) {
    const std::size_t first = first_word(position);
    std::uint64_t* const row = &words_[position * width_];
    std::fill(row, row + (position / 64 - first + 1), 0);
    for (const std::uint32_t parent : parents) {
      if (parent / 64 < first || has(position, parent)) continue;
      const std::uint64_t* const other = &words_[parent * width_ + first - first_word(parent)];
      const std::size_t last = parent / 64 - first;
      for (std::size_t i = 0; i <= last; ++i) row[i] |= other[i];
      row[last] |= bit_at(parent);
      effort.used += last / 8;
    }
    effort.used += 4 * parents.size();
  }

  std::size_t first_word(std::uint32_t position) const {
    return std::max<std::size_t>(position / 64 + 1, width_) - width_;
  }
  std::uint64_t word(std::uint32_t position, std::size_t index) const {
    const std::size_t first = first_word(position);
    return index < first || index > position / 64 ? 0 : words_[position * width_ + index - first];
  }
  bool has(std::uint32_t position, std::uint32_t ancestor) const {
    return (word(position, ancestor / 64) & bit_at(ancestor)) != 0;
  }

 private:
  std::size_t width_;
  std::vector<std::uint64_t> words_;
};

class Pruning {
 public:
  Pruning(EventGraph& graph, Effort& effort)
      : graph_(graph), effort_(effort), ancestors_(graph.events()), made_(graph.transactions()) {}

  bool run() {
    for (bool pays = true;; ++round_) {
      order_ = graph_.sorted();
      if (order_.size() < graph_.events()) return false;
      if (!pays || effort_.spent()) return true;
      const std::size_t known = graph_.orders.size();
      find_ancestors();
      for (const auto& versions : graph_.open_versions()) {
        find_writers(versions);
        for (const std::uint32_t version : versions) {
          if (!effort_.spent()) find_older(version);
        }
      }
      pays = graph_.orders.size() - known > graph_.events() / kEventsPerOrder;
    }
  }

 private:
  // Among 64 positions, the events of the writers of one key.
  struct Word {
    std::size_t index = 0;
    std::uint64_t starts = 0;
    std::uint64_t commits = 0;
  };

  void find_ancestors() {
    at_ = positions_in(order_);
    std::vector<std::uint32_t> parents;
    for (const std::uint32_t event : order_) {
      parents.clear();
      for (const EventGraph::Edge& edge : graph_.in(event)) parents.push_back(at_[edge.from]);
      std::sort(parents.begin(), parents.end(), std::greater<>());
      ancestors_.set(at_[event], parents, effort_);
    }
  }

  void find_writers(std::span<const std::uint32_t> versions) {
    std::vector<std::uint32_t> positions;
    for (const std::uint32_t version : versions) {
      const std::uint32_t txn = graph_.writer(version);
      made_[txn] = version;
      positions.push_back(at_[graph_.start(txn)]);
      if (graph_.rules.snapshots) positions.push_back(at_[graph_.commit(txn)]);
    }
    std::sort(positions.begin(), positions.end());
    writers_.clear();
    for (const std::uint32_t at : positions) {
      if (writers_.empty() || writers_.back().index != at / 64) writers_.push_back({at / 64});
      const std::uint32_t txn = graph_.transaction_of(order_[at]);
      if (order_[at] == graph_.start(txn)) writers_.back().starts |= bit_at(at);
      if (order_[at] == graph_.commit(txn)) writers_.back().commits |= bit_at(at);
    }
  }

  // A version is older if its writer starts before the writer of this one commits, or commits
  // before a reader of this one starts. Of such writers, only the latest need edges.
  void find_older(std::uint32_t version) {
    const std::uint32_t commit = at_[graph_.commit(graph_.writer(version))];
    std::uint32_t last = commit;
    reads_.clear();
    for (const std::uint32_t reader : graph_.readers(version)) {
      reads_.push_back(at_[graph_.start(reader)]);
      last = std::max(last, reads_.back());
    }
    latest_.clear();
    const std::size_t first = ancestors_.first_word(commit);
    auto word = std::ranges::upper_bound(writers_, last / 64, {}, &Word::index);
    while (word != writers_.begin() && (--word)->index >= first) {
      std::uint64_t older = ancestors_.word(commit, word->index) & word->starts;
      for (const std::uint32_t at : reads_)
        older |= ancestors_.word(at, word->index) & word->commits;
      effort_.used += 1 + reads_.size();
      for (std::size_t i = 0; older != 0;) {
        if (i < latest_.size()) {
          older &= ~ancestors_.word(latest_[i++], word->index);
          ++effort_.used;
          continue;
        }
        const auto at = static_cast<std::uint32_t>(word->index * 64 + std::bit_width(older) - 1);
        older &= ~bit_at(at);
        const std::uint32_t txn = graph_.transaction_of(order_[at]);
        if (made_[txn] == version) continue;
        latest_.push_back(at_[graph_.commit(txn)]);
        add_order(made_[txn], version, at);
      }
    }
  }

  // `from`: the position of the older writer's event that find_older() met.
  void add_order(std::uint32_t older, std::uint32_t newer, std::uint32_t from) {
    const auto number = static_cast<std::uint32_t>(graph_.orders.size());
    bool added = false;
    graph_.for_edges(older, newer, number, [&](const EventGraph::Edge& edge) {
      effort_.used += 4;
      if (ancestors_.has(at_[edge.to], at_[edge.from])) return;
      graph_.add(edge);
      added = true;
    });
    if (!added) return;
    const auto follows = [&](std::uint32_t at) { return ancestors_.has(at, from); };
    std::uint32_t to = at_[graph_.commit(graph_.writer(newer))];
    if (!follows(to)) to = *std::ranges::find_if(reads_, follows);
    graph_.orders.push_back({older, newer, round_, order_[from], order_[to]});
  }

  EventGraph& graph_;
  Effort& effort_;
  Ancestors ancestors_;
  std::uint32_t round_ = 0;
  std::vector<std::uint32_t> order_;
  std::vector<std::uint32_t> at_;      // By event: its position in order_.
  std::vector<std::uint32_t> made_;    // By transaction: its version of the current key.
  std::vector<Word> writers_;          // Of the current key.
  std::vector<std::uint32_t> reads_;   // Positions of the reads of the current version.
  std::vector<std::uint32_t> latest_;  // Positions of the commits that were ordered before it.
};

}  // namespace

bool prune(EventGraph& graph, Effort& effort) { return Pruning(graph, effort).run(); }

}  // namespace plumbline::checker::txn
