#include "checker/verdict/valid_prefix.h"

#include "checker/history/text.h"

namespace plumbline::checker {

std::size_t longest_valid_prefix(std::size_t count,
                                 const std::function<bool(std::size_t)>& has_order) {
  std::size_t valid = 0;
  std::size_t invalid = count + 1;
  for (std::size_t n = count > 1 ? count - 1 : count; invalid - valid > 1;
       n = valid + (invalid - valid) / 2) {
    (has_order(n) ? valid : invalid) = n;
  }
  return valid;
}

std::string order_title(const ValidOrder& order) {
  if (order.by_revision) return "the valid order by revision";
  return order.longest ? "the longest valid order" : "a valid order";
}

std::string order_share(const ValidOrder& order) {
  return std::to_string(order.placed) + " of " + count_text(order.answered, "answered operation");
}

}  // namespace plumbline::checker
