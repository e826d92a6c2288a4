#pragma once

#include <cstddef>
#include <cstdint>
#include <queue>
#include <vector>

#include "checker/linear/configs.h"

namespace plumbline::checker {

// Changes the order of a search whose model cannot look ahead, but not its verdict.
//
// A guess lets an operation of unknown outcome happen. After one wrong guess, a depth-first search
// would try every order of all other such operations. Here a configuration waits until those with
// fewer guesses were tried. Guesses are no longer counted once they have led further than any order
// before.
class GuessQueue {
 public:
  // Leaves the configuration to try next on top of the stack. False if there is none.
  bool choose_next(std::vector<std::uint32_t>& stack);
  // Takes those successors of that configuration, `from`, off the stack that rest on guesses.
  void postpone(std::vector<std::uint32_t>& stack, const Config& from, const Configs& configs);

 private:
  struct Waiting {
    std::int64_t priority = 0;
    std::uint32_t config = 0;
    std::uint32_t guesses = 0;
    auto operator<=>(const Waiting&) const = default;
  };

  std::priority_queue<Waiting> waiting_;
  std::uint32_t guesses_ = 0;  // Of the chosen configuration.
  std::size_t place_ = 0;      // Its place on the stack, where its successors begin.
  std::uint32_t furthest_ = 0;
  Config next_;
};

}  // namespace plumbline::checker
