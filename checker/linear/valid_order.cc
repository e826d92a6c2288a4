#include "checker/linear/valid_order.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "checker/history/text.h"
#include "checker/history/utf8.h"
#include "checker/linear/key_case.h"
#include "checker/verdict/valid_prefix.h"

namespace plumbline::checker {
namespace {

// What it costs to set up a search, for each request.
constexpr std::uint64_t kSetUpSteps = 8;
constexpr std::size_t kStateBytesMax = 300;

using Positions = std::vector<std::uint32_t>;  // In KeyCase::requests().

// A valid order lacks some answer, and so holds nothing that was called after the return of the
// first answer that it lacks. For each such answer, the exact search is asked which of the
// concurrent ones can be added to all that returned earlier.
class LongestOrder {
 public:
  LongestOrder(KeyCase& key, std::uint64_t& budget) : key_(key), budget_(budget) {}

  // False if nothing was found, or if all answers up to the time `until` have an order.
  bool find(std::int64_t until) {
    const Positions& answers = key_.answered();
    const auto count = static_cast<std::size_t>(std::ranges::count_if(
        answers, [&](std::uint32_t i) { return request(i).returned_at <= until; }));
    const std::size_t valid = longest_valid_prefix(count, [&](std::size_t n) {
      return has_order(first_answers(n), request(answers[n - 1]).returned_at);
    });
    if (valid == count || (!exact_ && best_.empty())) return false;
    for (std::size_t lacking = valid + 1; exact_ && lacking-- > 0;) {
      const std::int64_t horizon = request(answers[lacking]).returned_at;
      Positions concurrent;
      for (std::size_t i = lacking + 1; i < answers.size(); ++i) {
        if (request(answers[i]).invoked_at <= horizon) concurrent.push_back(answers[i]);
      }
      if (lacking + concurrent.size() <= length_) break;
      Positions certain = first_answers(lacking);
      add_concurrent(certain, concurrent, horizon);
    }
    return true;
  }

  const Positions& best() const { return best_; }
  bool is_exact() const { return exact_; }

 private:
  const Request& request(std::uint32_t i) const { return *key_.requests()[i]; }

  Positions first_answers(std::size_t n) const {
    return {key_.answered().begin(), key_.answered().begin() + static_cast<std::ptrdiff_t>(n)};
  }

  // Branch and bound over the subsets of `rest`.
  void add_concurrent(Positions& certain, std::span<const std::uint32_t> rest,
                      std::int64_t horizon) {
    for (; exact_ && !rest.empty() && certain.size() + rest.size() > length_;
         rest = rest.subspan(1)) {
      certain.push_back(rest.front());
      if (has_order(certain, horizon)) add_concurrent(certain, rest.subspan(1), horizon);
      certain.pop_back();
    }
  }

  bool has_order(const Positions& certain, std::int64_t horizon) {
    budget_ -= std::min(budget_, kSetUpSteps * key_.requests().size());
    SearchResult found{.verdict = Verdict::kUnknown};
    if (budget_ > 0) found = key_.find_order(certain, horizon, budget_ / 2);
    budget_ -= std::min(budget_, found.steps);
    exact_ = exact_ && found.verdict != Verdict::kUnknown;
    if (found.verdict != Verdict::kValid) return false;
    const auto length = static_cast<std::size_t>(std::ranges::count_if(
        found.order, [&](std::uint32_t i) { return request(i).outcome == Outcome::kOk; }));
    if (length > length_) {
      length_ = length;
      best_ = std::move(found.order);
    }
    return true;
  }

  KeyCase& key_;
  std::uint64_t& budget_;
  Positions best_;
  std::size_t length_ = 0;
  bool exact_ = true;
};

std::string refusal_text(const Operation& op, const std::string& state) {
  const std::string but = ", but the state is " + state;
  if (op.function == Function::kCas && op.results[0].truth()) {
    return "it succeeded, which needs " + to_text(op.arguments[0]) + but;
  }
  if (op.function == Function::kCas && op.results.size() == 1) {
    return "its comparison with " + to_text(op.arguments[0]) + " failed" + but;
  }
  const std::string results = results_text(op);
  return (results.empty() ? "it succeeded" : "it returned " + results) + but;
}

// Applies an order to a new model. The search merges values that no answer shows, so its own states
// would not be the ones that a reader expects.
class OrderReplay {
 public:
  OrderReplay(const KeyCase& key, const ModelOptions& options)
      : key_(key), model_(key.model().make(options)), placed_(key.requests().size(), false) {
    std::vector<const Operation*> operations;
    for (const Request* request : key.requests()) operations.push_back(request->operation);
    model_->meet(operations);
    for (const Operation* op : operations) actions_.push_back(model_->compile(*op));
    std::vector<Entry> none;
    model_->prepare(none);
    states_.push_back(model_->initial());
  }

  bool append(std::uint32_t i) {
    const std::optional<State> next = model_->step(states_.back(), actions_[i]);
    if (!next) return false;
    states_.push_back(*next);
    order_.push_back(i);
    placed_[i] = true;
    return true;
  }

  ValidOrder finish() {
    // An order that is not the longest may go on.
    while (std::ranges::any_of(allowed_next(), [&](std::uint32_t i) { return append(i); })) {
    }
    ValidOrder order;
    order.omitted = order_.size() - std::min(order_.size(), kOrderStepsKept);
    order.start = text_of(states_[order.omitted]);
    for (std::size_t n = 0; n < order_.size(); ++n) {
      const Request& request = *key_.requests()[order_[n]];
      if (request.outcome == Outcome::kOk) ++order.placed;
      if (n >= order.omitted) order.steps.push_back({request.index, text_of(states_[n + 1])});
    }
    for (const std::uint32_t i : allowed_next()) {
      const Request& request = *key_.requests()[i];
      std::string why = model_->refusal(states_.back(), actions_[i]);
      if (why.empty()) why = refusal_text(*request.operation, order.last_state());
      order.refused.push_back({request.index, std::move(why)});
    }
    return order;
  }

 private:
  // The answers that real time allows next, in the order of their returns.
  Positions allowed_next() {
    const Positions& answers = key_.answered();
    while (passed_ < answers.size() && placed_[answers[passed_]]) ++passed_;
    if (passed_ == answers.size()) return {};
    const auto& requests = key_.requests();
    const std::int64_t horizon = requests[answers[passed_]]->returned_at;
    for (; called_ < requests.size() && requests[called_]->invoked_at <= horizon; ++called_) {
      if (requests[called_]->outcome == Outcome::kOk) open_.push_back(called_);
    }
    std::erase_if(open_, [&](std::uint32_t i) -> bool { return placed_[i]; });
    std::stable_sort(open_.begin(), open_.end(), [&](std::uint32_t a, std::uint32_t b) {
      return requests[a]->returned_at < requests[b]->returned_at;
    });
    return open_;
  }

  std::string text_of(State state) const {
    std::string text = model_->text(state);
    if (text.size() <= kStateBytesMax) return text;
    std::size_t end = kStateBytesMax;
    while (end > 0 && !begins_character(text[end])) --end;
    return text.substr(0, end) + " ...";
  }

  const KeyCase& key_;
  std::unique_ptr<Model> model_;
  std::vector<Action> actions_;
  std::vector<bool> placed_;
  Positions order_;
  std::vector<State> states_;  // One more than order_.
  std::size_t passed_ = 0;     // The number of first answers that are placed.
  std::uint32_t called_ = 0;   // The number of requests that were considered for open_.
  Positions open_;
};

}  // namespace

std::optional<ValidOrder> find_valid_order(std::span<const Request> requests, const Report& finding,
                                           const ModelInfo& model, const ModelOptions& options,
                                           std::uint64_t& budget) {
  std::vector<const Request*> early;
  std::uint64_t answered = 0;
  for (const Request& request : requests) {
    if (request.outcome == Outcome::kFail) continue;
    if (model.keyed && request.operation->key != finding.key) continue;
    if (request.outcome == Outcome::kOk) ++answered;
    if (request.invoked_at <= finding.to) early.push_back(&request);
  }
  if (early.empty() || 2 * kSetUpSteps * early.size() > budget) return std::nullopt;
  KeyCase key(model, std::move(early), options);
  LongestOrder longest(key, budget);
  if (!longest.find(finding.to)) return std::nullopt;
  OrderReplay replay(key, options);
  for (const std::uint32_t i : longest.best()) {
    if (!replay.append(i)) return std::nullopt;
  }
  ValidOrder order = replay.finish();
  order.answered = answered;
  order.longest = longest.is_exact();
  return order;
}

}  // namespace plumbline::checker
