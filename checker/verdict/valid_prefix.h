#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "checker/verdict/verdict.h"

// Helpers that fill and describe a ValidOrder.
namespace plumbline::checker {

inline constexpr std::size_t kOrderStepsKept = 200;

// The greatest n <= count for which the first n answers have a valid order; n = 0 is not tried.
// The last call of `has_order` that returned false was for n + 1. The answers end with those of a
// witness, so the search begins at their end.
std::size_t longest_valid_prefix(std::size_t count,
                                 const std::function<bool(std::size_t)>& has_order);

// "the longest valid order" only if that is established.
std::string order_title(const ValidOrder& order);
std::string order_share(const ValidOrder& order);  // "3 of 7 answered operations"

}  // namespace plumbline::checker
