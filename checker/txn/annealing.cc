#include "checker/txn/annealing.h"

#include <algorithm>
#include <utility>

namespace plumbline::checker::txn {
namespace {

constexpr std::int64_t kSpacing = 256;        // Of the times of two successive events.
constexpr std::size_t kRivalsPerAccess = 12;  // In each direction.
constexpr std::uint64_t kSweepsPerSorting = 64;
// The first sweep accepts one more fault with this chance in a thousand, and the last never.
constexpr std::uint64_t kFirstChance = 370;

// A *span* lasts from the commit of a version to a read of it, or from its writer's start to that
// commit. A *fault* is a commit of the same key within a span. If two adjacent events change
// places, the number of faults changes by an amount that depends on these two alone.
class Annealing {
 public:
  Annealing(const EventGraph& graph, std::vector<std::uint32_t> order, Effort& effort)
      : graph_(graph),
        effort_(effort),
        order_(std::move(order)),
        times_(order_.size()),
        rivals_(order_.size()),
        end_(kSpacing * (graph.events() + 1)),
        random_(effort.used) {
    std::int64_t accesses = 1;
    for (const auto& versions : graph.open_versions()) {
      std::vector<Access>& key = keys_.emplace_back();
      for (const std::uint32_t version : versions) add_accesses(version, key);
      accesses += std::ssize(key);
    }
    reach_ = 2 * kSpacing + 3 * end_ * std::ssize(keys_) / accesses;
  }

  std::vector<std::uint32_t> run(std::uint64_t sweeps) {
    for (std::uint64_t left = sweeps; left > 0 && !effort_.spent();) {
      find_rivals();
      for (std::uint64_t i = 0; i < kSweepsPerSorting && left > 0 && !effort_.spent(); ++i) {
        const std::uint64_t chance = kFirstChance * --left / sweeps;
        sweep(chance);
      }
      std::stable_sort(order_.begin(), order_.end(),
                       [&](std::uint32_t a, std::uint32_t b) { return times_[a] < times_[b]; });
    }
    return std::move(order_);
  }

 private:
  struct Access {
    std::uint32_t event = 0;
    int commits = 0;
    int spans = 0;  // Those that begin here, less those that end.
  };
  struct Rival {
    std::uint32_t event = 0;
    int faults = 0;  // How many more there are if the rival comes first.
  };

  // A linear congruential generator, without its weak low bits.
  std::uint64_t draw() {
    random_ = random_ * 6364136223846793005ULL + 1442695040888963407ULL;
    return random_ >> 24;
  }

  void add_accesses(std::uint32_t version, std::vector<Access>& key) const {
    int spans = static_cast<int>(graph_.readers(version).size());
    if (graph_.rules.snapshots) {
      key.push_back({graph_.start(graph_.writer(version)), 0, 1});
      --spans;
    }
    key.push_back({graph_.commit(graph_.writer(version)), 1, spans});
    for (const std::uint32_t txn : graph_.readers(version))
      key.push_back({graph_.start(txn), 0, -1});
  }

  void find_rivals() {
    std::int64_t time = 0;
    for (const std::uint32_t event : order_) {
      times_[event] = time += kSpacing;
      rivals_[event].clear();
    }
    for (std::vector<Access>& key : keys_) {
      std::stable_sort(key.begin(), key.end(), [&](const Access& a, const Access& b) {
        return times_[a.event] < times_[b.event];
      });
      for (std::size_t i = 0; i < key.size(); ++i) {
        for (std::size_t j = i + 1; j < std::min(key.size(), i + kRivalsPerAccess); ++j) {
          const int faults = key[i].commits * key[j].spans - key[j].commits * key[i].spans;
          const bool own =
              graph_.transaction_of(key[i].event) == graph_.transaction_of(key[j].event);
          if (faults == 0 || own) continue;
          rivals_[key[i].event].push_back({key[j].event, faults});
          rivals_[key[j].event].push_back({key[i].event, -faults});
        }
      }
      effort_.used += key.size() * kRivalsPerAccess;
    }
  }

  // A start and its commit move together, because they would drift apart otherwise.
  void sweep(std::uint64_t chance) {
    for (std::uint32_t first = 0; first < order_.size();) {
      const std::uint32_t last =
          graph_.is_auxiliary(first) ? first : graph_.commit(graph_.transaction_of(first));
      const std::int64_t shift = draw_shift(first, last);
      int more = added_faults(first, shift) + (last == first ? 0 : added_faults(last, shift));
      while (more > 0 && draw() % 1000 < chance) --more;
      for (; first <= last; ++first) times_[first] += more <= 0 ? shift : 0;
    }
  }

  std::int64_t draw_shift(std::uint32_t first, std::uint32_t last) {
    std::int64_t back = std::min(reach_, times_[first]);
    std::int64_t ahead = std::min(reach_, end_ - times_[last]);
    for (std::uint32_t event = first; event <= last; ++event) {
      for (const EventGraph::Edge& edge : graph_.in(event)) {
        if (edge.from != first) back = std::min(back, times_[event] - times_[edge.from]);
      }
      for (const EventGraph::Edge& edge : graph_.out(event)) {
        if (edge.to != last) ahead = std::min(ahead, times_[edge.to] - times_[event]);
      }
      effort_.used += 8 + graph_.in(event).size() / 2;
    }
    return 1 - back + static_cast<std::int64_t>(draw() % (back + ahead - 1));
  }

  int added_faults(std::uint32_t event, std::int64_t shift) {
    const std::int64_t now = times_[event];
    int more = 0;
    for (const Rival& rival : rivals_[event]) {
      const std::int64_t time = times_[rival.event];
      more += rival.faults * (int{time < now + shift} - int{time < now});
    }
    effort_.used += rivals_[event].size() / 4;
    return more;
  }

  const EventGraph& graph_;
  Effort& effort_;
  std::vector<std::uint32_t> order_;
  std::vector<std::int64_t> times_;  // By event. They rise along each edge, and 0 < time < end_.
  std::vector<std::vector<Access>> keys_;
  std::vector<std::vector<Rival>> rivals_;  // By event: nearby events on the same keys.
  std::int64_t end_;
  std::int64_t reach_ = 0;  // Of one move: past some three accesses of each key.
  std::uint64_t random_;
};

}  // namespace

std::vector<std::uint32_t> anneal(const EventGraph& graph, std::vector<std::uint32_t> order,
                                  std::uint64_t sweeps, Effort& effort) {
  return Annealing(graph, std::move(order), effort).run(sweeps);
}

}  // namespace plumbline::checker::txn
