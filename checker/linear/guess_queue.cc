#include "checker/linear/guess_queue.h"

#include <algorithm>

namespace plumbline::checker {
namespace {

// One more guess is as unlikely to help as going back by this number of answers.
constexpr std::int64_t kAnswersPerGuess = 32;

}  // namespace

bool GuessQueue::choose_next(std::vector<std::uint32_t>& stack) {
  guesses_ = 0;
  if (stack.empty()) {
    if (waiting_.empty()) return false;
    stack.push_back(waiting_.top().config);
    guesses_ = waiting_.top().guesses;
    waiting_.pop();
  }
  place_ = stack.size() - 1;
  return true;
}

void GuessQueue::postpone(std::vector<std::uint32_t>& stack, const Config& from,
                          const Configs& configs) {
  std::size_t kept = place_;
  for (std::size_t i = place_; i < stack.size(); ++i) {
    configs.load(stack[i], next_);
    const std::uint32_t guesses = guesses_ + (next_.used == from.used ? 0 : 1);
    if (guesses == 0 || next_.position > furthest_) {
      stack[kept++] = stack[i];
    } else {
      waiting_.push({next_.position - guesses * kAnswersPerGuess, stack[i], guesses});
    }
    furthest_ = std::max(furthest_, next_.position);
  }
  stack.resize(kept);
}

}  // namespace plumbline::checker
