#pragma once

#include <cstdint>
#include <optional>

#include "checker/txn/refutation.h"

namespace plumbline::checker::txn {

// If the budget did not suffice, there is neither an execution nor a refutation.
struct OrderSearch {
  bool found = false;  // An order of the versions that is_execution() accepted.
  std::optional<Refutation> refutation;
  std::uint64_t steps = 0;
};

// Searches for an order of the versions that keeps the rules: prunes, then chooses among the rest.
// REQUIRES: the steps show no anomaly that cursor-stability forbids, and no key is unclear.
OrderSearch search_orders(const Compiled& history, const Versions& versions, Rules rules,
                          std::uint64_t step_budget);

}  // namespace plumbline::checker::txn
