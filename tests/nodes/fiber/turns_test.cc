#include "nodes/fiber/turns.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

namespace plumbline::fiber {
namespace {

// The order in which requests run, one at a time, if one of them is cancelled while all wait.
std::vector<int> order_of_turns(int count, int cancelled) {
  Turns turns(0);
  const Cancellation leaving = Cancellation::make();
  std::map<int, std::unique_ptr<Turns::Turn>> open;
  for (int i = 0; i < count; ++i) open[i] = turns.ask(i == cancelled ? leaving : Cancellation());
  leaving.cancel();
  turns.set_capacity(1);
  std::vector<int> order;
  const auto runs = [](const auto& one) { return one.second->is_granted(); };
  while (std::ranges::count_if(open, runs) == 1)
    order.push_back(open.extract(std::ranges::find_if(open, runs)).key());
  return order;
}

TEST(Turns, AreGrantedInOrderUntilTheOldestWaiterGivesUp) {
  EXPECT_EQ(order_of_turns(4, -1), (std::vector{0, 1, 2, 3}));
  EXPECT_EQ(order_of_turns(6, 2), (std::vector{0, 1, 3, 4, 5}));
  EXPECT_EQ(order_of_turns(6, 0), (std::vector{5, 4, 3, 2, 1}));
}

TEST(Turns, TheOldestWaiterIsNotStarvedAndTheOrderReturns) {
  const std::vector<int> order = order_of_turns(200, 0);
  ASSERT_EQ(order.size(), 199U);
  EXPECT_EQ(order[15], 1);
  EXPECT_TRUE(std::is_sorted(order.begin() + 64, order.end()));
}

}  // namespace
}  // namespace plumbline::fiber
