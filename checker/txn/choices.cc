#include "checker/txn/choices.h"

#include <algorithm>
#include <deque>
#include <set>
#include <unordered_map>
#include <utility>

namespace plumbline::checker::txn {
namespace {

// A choice is the order of two versions. Choices 2n and 2n + 1 are opposites.
class Chooser {
 public:
  Chooser(EventGraph& graph, Schedule& schedule, Effort& effort)
      : graph_(graph),
        schedule_(schedule),
        effort_(effort),
        first_order_(static_cast<std::uint32_t>(graph.orders.size())) {}

  std::vector<EventGraph::Path> run() {
    while (!effort_.spent()) {
      if (pending_.empty() && !decide()) break;
      const std::uint32_t conflict = apply(pending_.front());
      if (conflict == kNone) {
        pending_.pop_front();
      } else if (!learn(conflict)) {
        return cycles_behind(conflict);
      }
    }
    return {};
  }

 private:
  struct Choice {
    std::uint32_t level = kNone;   // The last decision that it depends on; kNone unless it is made.
    std::uint32_t reason = kNone;  // The conflict that excludes its opposite; kNone of a decision.
    bool has_edges = false;
    std::vector<std::uint32_t> conflicts;
  };
  // Choices that cannot all be made: they close a cycle, or that follows from other conflicts.
  struct Conflict {
    std::vector<std::uint32_t> choices;
    EventGraph::Path cycle;
    std::vector<std::uint32_t> premises;
  };

  bool is_made(std::uint32_t choice) const { return choices_[choice].level != kNone; }

  std::uint32_t choice_of(std::uint32_t older, std::uint32_t newer) {
    if (older > newer) return choice_of(newer, older) ^ 1;
    const auto [at, fresh] = numbers_.try_emplace(std::uint64_t{older} << 32 | newer,
                                                  static_cast<std::uint32_t>(choices_.size()));
    if (fresh) {
      choices_.resize(choices_.size() + 2);
      graph_.orders.push_back({older, newer});
      graph_.orders.push_back({newer, older});
      effort_.used += 256;
    }
    return at->second;
  }

  // Returns false if no overlap is left.
  bool decide() {
    const auto overlap = schedule_.find_overlap();
    if (!overlap) return false;
    const auto [a, b] = *overlap;
    const bool keep = schedule_.distance(a, b) <= schedule_.distance(b, a);
    levels_.emplace_back();
    make(keep ? choice_of(a, b) : choice_of(b, a), static_cast<std::uint32_t>(levels_.size() - 1),
         kNone);
    return true;
  }

  void make(std::uint32_t choice, std::uint32_t level, std::uint32_t reason) {
    choices_[choice].level = level;
    choices_[choice].reason = reason;
    levels_[level].push_back(choice);
    pending_.push_back(choice);
    effort_.used += 64;
  }

  // The highest level among the choices of the conflict that are made.
  std::uint32_t level_of(std::uint32_t conflict) const {
    std::uint32_t level = 0;
    for (const std::uint32_t choice : conflicts_[conflict].choices) {
      if (is_made(choice)) level = std::max(level, choices_[choice].level);
    }
    return level;
  }

  // Draws the consequences of a choice. Returns a conflict whose choices are all made, or kNone.
  std::uint32_t apply(std::uint32_t choice) {
    if (!is_made(choice) || choices_[choice].has_edges) return kNone;
    for (const std::uint32_t conflict : choices_[choice].conflicts) {
      if (!avoid(conflict)) return conflict;
    }
    const std::uint32_t order = first_order_ + choice;
    EventGraph::Path cycle;
    graph_.for_edges(graph_.orders[order].older, graph_.orders[order].newer, order,
                     [&](const EventGraph::Edge& edge) {
                       if (cycle.empty()) cycle = schedule_.add(edge);
                     });
    choices_[choice].has_edges = cycle.empty();
    if (cycle.empty()) return kNone;
    graph_.remove_edges_of(order);
    std::set<std::uint32_t> chosen;
    for (const EventGraph::Edge& edge : cycle) {
      if (edge.order != kNone && edge.order >= first_order_)
        chosen.insert(edge.order - first_order_);
    }
    return add({{chosen.begin(), chosen.end()}, std::move(cycle), {}});
  }

  // If all choices of the conflict but one are made, makes the opposite of that one. Returns false
  // if all are made.
  bool avoid(std::uint32_t conflict) {
    std::uint32_t open = kNone;
    for (const std::uint32_t choice : conflicts_[conflict].choices) {
      effort_.used += 2;
      if (is_made(choice)) continue;
      if (open != kNone || is_made(choice ^ 1)) return true;
      open = choice;
    }
    if (open != kNone) make(open ^ 1, level_of(conflict), conflict);
    return open != kNone;
  }

  std::uint32_t add(Conflict conflict) {
    const auto number = static_cast<std::uint32_t>(conflicts_.size());
    for (const std::uint32_t choice : conflict.choices)
      choices_[choice].conflicts.push_back(number);
    effort_.used += 64 + 16 * (conflict.choices.size() + conflict.cycle.size());
    conflicts_.push_back(std::move(conflict));
    return number;
  }

  // Takes back the last decision that the conflict depends on. Returns false if there is none.
  bool learn(std::uint32_t conflict) {
    const std::uint32_t level = level_of(conflict);
    if (level == 0) return false;
    const std::uint32_t learned = with_one_choice_at(level, conflict);
    undo_from(level);
    avoid(learned);
    return true;
  }

  void undo_from(std::uint32_t level) {
    for (; levels_.size() > level; levels_.pop_back()) {
      for (const std::uint32_t choice : levels_.back()) {
        choices_[choice].level = kNone;
        if (std::exchange(choices_[choice].has_edges, false)) {
          graph_.remove_edges_of(first_order_ + choice);
        }
      }
    }
  }

  // Replaces the latest choices by their reasons, up to the first unique implication point.
  std::uint32_t with_one_choice_at(std::uint32_t level, std::uint32_t conflict) {
    std::set<std::uint32_t> blamed;
    std::vector<std::uint32_t> premises;
    std::size_t at_level = 0;
    const auto blame = [&](std::uint32_t premise) {
      premises.push_back(premise);
      for (const std::uint32_t choice : conflicts_[premise].choices) {
        effort_.used += 16;
        if (!is_made(choice) || !blamed.insert(choice).second) continue;
        if (choices_[choice].level == level) ++at_level;
      }
    };
    blame(conflict);
    for (auto choice = levels_[level].rbegin(); at_level > 1; ++choice) {
      if (blamed.erase(*choice) == 0) continue;
      --at_level;
      blame(choices_[*choice].reason);
    }
    if (premises.size() == 1) return conflict;
    return add({{blamed.begin(), blamed.end()}, {}, std::move(premises)});
  }

  // REQUIRES: the conflict depends on no decision.
  std::vector<EventGraph::Path> cycles_behind(std::uint32_t last) const {
    std::set<std::uint32_t> needed = {last};
    std::vector<std::uint32_t> list = {last};
    const auto need = [&](std::uint32_t conflict) {
      if (needed.insert(conflict).second) list.push_back(conflict);
    };
    for (std::size_t next = 0; next < list.size();) {
      for (const std::uint32_t choice : conflicts_[list[next++]].choices) {
        if (is_made(choice)) need(choices_[choice].reason);
      }
    }
    for (std::size_t next = 0; next < list.size();) {
      for (const std::uint32_t premise : conflicts_[list[next++]].premises) need(premise);
    }
    std::vector<EventGraph::Path> cycles;
    for (const std::uint32_t conflict : needed) {
      if (!conflicts_[conflict].cycle.empty()) cycles.push_back(conflicts_[conflict].cycle);
    }
    return cycles;
  }

  EventGraph& graph_;
  Schedule& schedule_;
  Effort& effort_;
  std::uint32_t first_order_;  // The entry of choice 0 in graph_.orders.
  std::vector<Choice> choices_;
  std::unordered_map<std::uint64_t, std::uint32_t> numbers_;  // By pair of versions.
  std::vector<Conflict> conflicts_;
  // Each decision with the choices that it forces. Level 0 has those that need no decision.
  std::vector<std::vector<std::uint32_t>> levels_ = std::vector<std::vector<std::uint32_t>>(1);
  std::deque<std::uint32_t> pending_;  // Made, but not yet applied.
};

}  // namespace

std::vector<EventGraph::Path> choose_orders(EventGraph& graph, Schedule& schedule, Effort& effort) {
  return Chooser(graph, schedule, effort).run();
}

}  // namespace plumbline::checker::txn
