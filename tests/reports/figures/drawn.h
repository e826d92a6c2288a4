#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "checker/history/history.h"
#include "checker/verdict/verdict.h"

namespace plumbline::reports::testing {

// What the main figure on the page of a finding shows.
struct Drawn {
  Drawn(const checker::History& history, const checker::Report& finding);

  std::string page;
  std::set<std::uint64_t> operations;
  std::vector<std::string> marked;  // "#2 read(x) = 1"
  std::vector<std::string> arrows;  // "rw", "real time"
  std::string words;                // All texts without their blanks, so that wraps do not matter.
};

std::string without_blanks(std::string text);

}  // namespace plumbline::reports::testing
