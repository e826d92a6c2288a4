#include "nodes/world/memory_budget.h"

#include <gtest/gtest.h>

#include <string>

namespace plumbline {
namespace {

class Budget : public ::testing::Test {
 protected:
  Room ask(std::size_t mib, char name) {
    return budget_->ask(MemoryUse::kAnswer, mib << 20, [this, name] { woken_ += name; });
  }

  // Answers have 6 MiB of it.
  const std::shared_ptr<MemoryBudget> budget_ = std::make_shared<MemoryBudget>(16 << 20);
  std::string woken_;
};

TEST_F(Budget, ServesWaitersInTheirOrder) {
  Room first = ask(5, 'a');
  const Room second = ask(4, 'b');
  const Room third = ask(1, 'c');
  EXPECT_EQ(budget_->waiters(), 2U) << "the third would fit, but does not pass the second";
  first = nullptr;
  EXPECT_EQ(woken_, "bc");
  EXPECT_EQ(budget_->peak(), 5U << 20);
}

TEST_F(Budget, AWaiterThatLeavesLetsTheNextOneIn) {
  const Room first = ask(5, 'a');
  Room second = ask(4, 'b');
  const Room third = ask(1, 'c');
  second = nullptr;
  EXPECT_EQ(woken_, "c");
  EXPECT_FALSE(third->try_resize(2 << 20));
}

TEST_F(Budget, SmallAnswersAndOtherUsesPassLargeAnswers) {
  const Room all = ask(6, 'a');
  const Room waiting = ask(1, 'b');
  EXPECT_TRUE(budget_->try_take(MemoryUse::kAnswer, MemoryBudget::kSmallBytes));
  EXPECT_FALSE(budget_->try_take(MemoryUse::kAnswer, MemoryBudget::kSmallBytes + 1));
  EXPECT_TRUE(budget_->try_take(MemoryUse::kRequest, 1 << 20));
}

TEST_F(Budget, WhatExceedsItsShareRunsAlone) {
  Room first = ask(1, 'a');
  Room huge = ask(100, 'b');
  const Room last = ask(1, 'c');
  first = nullptr;
  EXPECT_EQ(woken_, "b");
  huge = nullptr;
  EXPECT_EQ(woken_, "bc");
  EXPECT_EQ(budget_->held(), 1U << 20);
}

}  // namespace
}  // namespace plumbline
