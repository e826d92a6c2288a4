#include "checker/linear/search.h"

#include <algorithm>

#include "checker/linear/configs.h"
#include "checker/linear/guess_queue.h"
#include "checker/linear/moves.h"
#include "checker/linear/timeline.h"

namespace plumbline::checker {
namespace {

constexpr std::size_t kStatesKept = 16;

// Tries one order after another, each as far as it goes, and no configuration twice.
class DepthFirst {
 public:
  DepthFirst(Moves& moves, bool keep_order)
      : moves_(moves), configs_(moves.mask_words(), moves.groups()), keep_order_(keep_order) {}

  Verdict run(std::uint64_t step_budget) {
    Config here = moves_.first();
    bool found = meet(here);
    const bool postpones = moves_.has_opaque_model();
    GuessQueue guesses;
    while (!found && (postpones ? guesses.choose_next(stack_) : !stack_.empty())) {
      if (moves_.steps() >= step_budget) return Verdict::kUnknown;
      configs_.load(stack_.back(), here);
      if (keep_order_) from_ = last_links_[stack_.back()];
      stack_.pop_back();
      const auto base = static_cast<std::ptrdiff_t>(stack_.size());
      moves_.each(here, [&](const Config& next) { found = found || meet(next); });
      if (postpones) guesses.postpone(stack_, here, configs_);
      std::reverse(stack_.begin() + base, stack_.end());
    }
    return found ? Verdict::kValid : Verdict::kInvalid;
  }

  // The last return that any order reached, and in which states.
  std::uint32_t position() const { return position_; }
  const std::vector<State>& states() const { return states_; }

  // REQUIRES: the order is kept, and run() found one.
  std::vector<std::uint32_t> order() const {
    std::vector<std::uint32_t> order;
    for (std::uint32_t i = last_links_.back(); i != kNoLink; i = links_[i].before) {
      order.push_back(links_[i].entry);
    }
    std::reverse(order.begin(), order.end());
    return order;
  }

 private:
  // The orders that lead to the configurations form a tree.
  struct Link {
    std::uint32_t entry;
    std::uint32_t before;
  };
  static constexpr std::uint32_t kNoLink = UINT32_MAX;

  void link_move() {
    std::uint32_t last = from_;
    for (const std::uint32_t entry : moves_.taken()) {
      links_.push_back({entry, last});
      last = static_cast<std::uint32_t>(links_.size() - 1);
    }
    last_links_.push_back(last);
  }

  // True if the end was reached: an order exists.
  bool meet(const Config& config) {
    note_reach(config);
    const bool at_end = moves_.at_end(config);
    if (!at_end && !configs_.add(config)) return false;
    if (keep_order_) link_move();
    if (!at_end) stack_.push_back(static_cast<std::uint32_t>(configs_.size() - 1));
    return at_end;
  }

  void note_reach(const Config& config) {
    if (config.position < position_) return;
    if (config.position > position_) states_.clear();
    position_ = config.position;
    const bool known = std::find(states_.begin(), states_.end(), config.state) != states_.end();
    if (!known && states_.size() < kStatesKept) states_.push_back(config.state);
  }

  Moves& moves_;
  Configs configs_;
  std::vector<std::uint32_t> stack_;
  std::uint32_t position_ = 0;
  std::vector<State> states_;
  bool keep_order_;
  std::vector<Link> links_;
  std::vector<std::uint32_t> last_links_;  // One for each configuration, and one for the end.
  std::uint32_t from_ = kNoLink;
};

}  // namespace

SearchResult search(Model& model, const std::vector<Entry>& entries, const SearchOptions& options) {
  const Timeline time(entries);
  Moves moves(model, entries, options, time);
  DepthFirst orders(moves, options.keep_order);
  const Verdict verdict = orders.run(options.step_budget);
  SearchResult result{verdict, moves.steps(), {}, {}};
  if (verdict == Verdict::kValid && options.keep_order) result.order = orders.order();
  if (verdict == Verdict::kValid) return result;
  for (std::uint32_t p = orders.position(); p < time.positions(); ++p) {
    const std::uint32_t entry = time.returning(p);
    if (entries[entry].definite) result.unplaced.push_back(entry);
  }
  result.states = orders.states();
  return result;
}

}  // namespace plumbline::checker
