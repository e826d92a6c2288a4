#include "checker/txn/order_search.h"

#include <algorithm>
#include <utility>

#include "checker/txn/annealing.h"
#include "checker/txn/choices.h"
#include "checker/txn/execution.h"
#include "checker/txn/guesses.h"
#include "checker/txn/pruning.h"

namespace plumbline::checker::txn {
namespace {

constexpr std::uint64_t kEffortPerStep = 12;
// The first turn of choosing, and of annealing. Each further turn is twice as long.
constexpr std::uint64_t kFirstEffortPerEvent = 2'000;
constexpr std::uint64_t kFirstSweeps = 256;

// The search under one set of rules.
class Attempt {
 public:
  Attempt(const Compiled& history, const Versions& versions, Rules rules, std::uint64_t limit)
      : graph_(history, versions, rules), effort_{limit} {}

  bool find_execution() {
    for (const auto guess : {times_by_clock, times_by_values}) {
      if (is_execution(graph_, graph_.sorted(guess(graph_)))) return true;
    }
    Effort pruning{effort_.limit / 3};
    is_cyclic_ = !prune(graph_, pruning);
    effort_.used += pruning.used;
    if (is_cyclic_) return false;
    std::vector<std::uint32_t> order = best_guess();
    for (std::uint64_t length = 1; !effort_.spent(); length *= 2) {
      if (choose(order, length * kFirstEffortPerEvent * graph_.events())) return true;
      if (!cycles_.empty()) break;
      order = anneal(graph_, std::move(order), length * kFirstSweeps, effort_);
    }
    return false;
  }

  std::optional<Refutation> refutation() const {
    if (is_cyclic_) return refute(graph_, {find_cycle(graph_)});
    if (cycles_.empty()) return std::nullopt;
    return refute(graph_, cycles_);
  }

  std::uint64_t used() const { return effort_.used; }

 private:
  std::vector<std::uint32_t> best_guess() {
    std::vector<std::uint32_t> best;
    std::uint64_t fewest = UINT64_MAX;
    for (const auto guess : {times_by_clock, times_by_values, times_by_depth, times_by_nearness}) {
      const Schedule schedule(graph_, graph_.sorted(guess(graph_)), effort_);
      const std::uint64_t misses = schedule.count_misses();
      if (misses < fewest) best = schedule.order();
      fewest = std::min(fewest, misses);
      if (fewest <= graph_.transactions() / 16) break;
    }
    return best;
  }

  bool choose(const std::vector<std::uint32_t>& order, std::uint64_t limit) {
    const auto proved = static_cast<std::uint32_t>(graph_.orders.size());
    Effort turn{std::min(limit, effort_.limit - effort_.used)};
    Schedule schedule(graph_, order, turn);
    cycles_ = choose_orders(graph_, schedule, turn);
    effort_.used += turn.used;
    if (!cycles_.empty()) return false;
    for (std::uint32_t i = proved; i < graph_.orders.size(); ++i) graph_.remove_edges_of(i);
    graph_.orders.resize(proved);
    return is_execution(graph_, schedule.order());
  }

  EventGraph graph_;
  Effort effort_;
  bool is_cyclic_ = false;
  std::vector<EventGraph::Path> cycles_;
};

// Most stores keep the order of sessions and real time even if the level does not demand it. These
// leave far fewer choices, and an execution that keeps them is one for the level too.
std::vector<Rules> stricter_rules(const Compiled& history, Rules rules) {
  const std::vector<Transaction>& all = history.transactions;
  std::vector<std::int64_t> processes;
  bool timed = false;
  for (const Transaction& txn : all) {
    processes.push_back(txn.process);
    timed = timed || txn.returned_at < all.back().invoked_at;
  }
  std::sort(processes.begin(), processes.end());
  const bool sessions = std::ranges::adjacent_find(processes) != processes.end();
  std::vector<Rules> stricter;
  if (timed && !rules.realtime) stricter.push_back({rules.snapshots, true, true});
  if (sessions && !rules.sessions) stricter.push_back({rules.snapshots, true, false});
  return stricter;
}

}  // namespace

OrderSearch search_orders(const Compiled& history, const Versions& versions, Rules rules,
                          std::uint64_t step_budget) {
  const std::uint64_t limit = std::min(step_budget, UINT64_MAX / kEffortPerStep) * kEffortPerStep;
  std::uint64_t used = 0;
  for (const Rules stricter : stricter_rules(history, rules)) {
    Attempt attempt(history, versions, stricter, limit / 4);
    const bool found = attempt.find_execution();
    used += attempt.used();
    if (found) return {true, std::nullopt, used / kEffortPerStep};
  }
  Attempt attempt(history, versions, rules, limit - std::min(used, limit));
  const bool found = attempt.find_execution();
  return {found, attempt.refutation(), (used + attempt.used()) / kEffortPerStep};
}

}  // namespace plumbline::checker::txn
