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
  explicit DepthFirst(Moves& moves) : moves_(moves), configs_(moves.mask_words(), moves.groups()) {}

  Verdict run(std::uint64_t step_budget) {
    Config here = moves_.first();
    bool found = meet(here);
    const bool postpones = moves_.has_opaque_model();
    GuessQueue guesses;
    while (!found && (postpones ? guesses.choose_next(stack_) : !stack_.empty())) {
      if (moves_.steps() >= step_budget) return Verdict::kUnknown;
      configs_.load(stack_.back(), here);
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

 private:
  // True if the end was reached: an order exists.
  bool meet(const Config& config) {
    note_reach(config);
    if (moves_.at_end(config)) return true;
    if (configs_.add(config)) stack_.push_back(static_cast<std::uint32_t>(configs_.size() - 1));
    return false;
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
};

}  // namespace

SearchResult search(Model& model, const std::vector<Entry>& entries, const SearchOptions& options) {
  const Timeline time(entries);
  Moves moves(model, entries, options, time);
  DepthFirst orders(moves);
  const Verdict verdict = orders.run(options.step_budget);
  SearchResult result{verdict, moves.steps(), {}, {}};
  if (verdict == Verdict::kValid) return result;
  for (std::uint32_t p = orders.position(); p < time.positions(); ++p) {
    const std::uint32_t entry = time.returning(p);
    if (entries[entry].definite) result.unplaced.push_back(entry);
  }
  result.states = orders.states();
  return result;
}

}  // namespace plumbline::checker
