#include "checker/txn/execution.h"

#include <algorithm>
#include <numeric>
#include <unordered_map>
#include <vector>

namespace plumbline::checker::txn {
namespace {

class Replay {
 public:
  Replay(const EventGraph& graph, std::span<const std::uint32_t> order)
      : graph_(graph), at_(positions_in(order)), current_(graph.history.keys.size()) {
    std::iota(current_.begin(), current_.end(), 0);
  }

  bool run(std::uint32_t event) {
    const std::uint32_t txn = graph_.transaction_of(event);
    if (graph_.is_auxiliary(event) || !graph_.versions.happened[txn]) return true;
    return (event != graph_.start(txn) || start(txn)) &&
           (event != graph_.commit(txn) || commit(txn));
  }

  bool keeps_sessions() const {
    std::unordered_map<std::int64_t, std::uint32_t> last_answered;
    const std::vector<Transaction>& all = graph_.history.transactions;
    for (std::uint32_t txn = 0; txn < all.size(); ++txn) {
      if (!graph_.versions.happened[txn]) continue;
      if (const auto last = last_answered.find(all[txn].process); last != last_answered.end()) {
        // The retries of a request may overlap later requests.
        if (all[last->second].returned_at > all[txn].invoked_at) continue;
        if (!precedes(last->second, txn)) return false;
      }
      if (all[txn].returned_at != kNever) last_answered[all[txn].process] = txn;
    }
    return true;
  }

 private:
  bool precedes(std::uint32_t first, std::uint32_t second) const {
    return at_[graph_.commit(first)] < at_[graph_.start(second)];
  }

  bool start(std::uint32_t txn) {
    const Versions& versions = graph_.versions;
    last_call_ = std::max(last_call_, graph_.history.transactions[txn].invoked_at);
    auto read = std::ranges::lower_bound(versions.reads, txn, {}, &Versions::Read::transaction);
    for (; read != versions.reads.end() && read->transaction == txn; ++read) {
      if (current_[versions.key_of(graph_.history, read->version)] != read->version) return false;
    }
    return at_[graph_.start(txn)] <= at_[graph_.commit(txn)];
  }

  bool commit(std::uint32_t txn) {
    const auto is_visible = [&](std::uint32_t version) {
      if (version == kNone || graph_.versions.is_initial(version)) return true;
      return graph_.writer(version) == txn || precedes(graph_.writer(version), txn);
    };
    for (const Step& step : graph_.history.steps_of(txn)) {
      if (step.reads()) continue;
      const std::uint32_t made = graph_.versions.version_of(step.element);
      if (!is_visible(current_[step.key]) || !is_visible(graph_.versions.before[made]))
        return false;
      current_[step.key] = made;
    }
    return !graph_.rules.realtime || last_call_ <= graph_.history.transactions[txn].returned_at;
  }

  const EventGraph& graph_;
  std::vector<std::uint32_t> at_;
  std::vector<std::uint32_t> current_;  // By key: its version.
  std::int64_t last_call_ = 0;          // Of the transactions that have started.
};

}  // namespace

bool is_execution(const EventGraph& graph, std::span<const std::uint32_t> order) {
  if (order.size() != graph.events()) return false;
  Replay replay(graph, order);
  for (const std::uint32_t event : order) {
    if (!replay.run(event)) return false;
  }
  return !graph.rules.sessions || replay.keeps_sessions();
}

}  // namespace plumbline::checker::txn
