#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "checker/guarantees/final_reads.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker {

// What the final reads of all servers show, at any level of isolation. After add(1), add(2) and
// add(3) were acknowledged in this order:
//
//   n1         n2
//   [1, 3]     [1, 3]    lost: no server has 2
//   [1, 2, 3]  [1]       stale: n2 has stopped following
//   [1, 2, 3]  [1, 3]    diverged: n2 follows, and yet has other data
//
// A register has lost the writes that were called after that of its value had returned. A sum has
// lost some if the acknowledged and the unanswered amounts cannot give it. It does not show which,
// nor whether a server that differs is only stale.
struct Ending {
  bool was_read = false;
  std::optional<Report> loss;
  std::optional<Report> difference;  // its property is kStale or kDiverged
  std::vector<std::uint64_t> lost;   // the operations, in their order
  bool was_compared = false;         // several servers have answered for each key
  // Acknowledged enqueues whose elements are missing, but which unanswered dequeues may explain.
  std::vector<std::uint64_t> unaccounted = {};
};

// Keys begin with `initial`. REQUIRES: the history has no fault.
Ending judge_ending(const History& history, std::string_view model, const Value& initial = {});

// Whether a report of that history is one of those above.
bool is_about_ending(const Report& report, const History& history);

}  // namespace plumbline::checker
