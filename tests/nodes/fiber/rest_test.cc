// Tasks that wait without a stack, and the shares of the stacks.

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "nodes/fiber/sync.h"

namespace plumbline::fiber {
namespace {

class Resting : public ::testing::Test {
 protected:
  // Each holds its stack until first_ is set.
  void flood(const char* share, int tasks) {
    for (int i = 0; i < tasks; ++i) {
      last_ = scheduler_.spawn("call", [this, share, i](Yield& yield) {
        if (!yield.enter(share)) return;
        log_ += std::to_string(i);
        first_.wait(yield);
      });
    }
    scheduler_.run_ready();
  }

  std::string log_;
  Event first_;
  Event second_;
  TaskId last_;
  StackPool stacks_;
  Scheduler scheduler_{stacks_, [] {}};
};

TEST_F(Resting, ATaskRunsOnceForTheFirstOfItsEventsAndHoldsNoStack) {
  int calls = 0;
  scheduler_.spawn("stream", [&](Yield& yield) {
    if (++calls == 1) second_.rest(yield);
    if (calls < 3) first_.rest(yield);
  });
  scheduler_.run_ready();
  EXPECT_EQ(scheduler_.fiber_count(), 1U);
  EXPECT_EQ(scheduler_.stack_count(), 0U);
  for (Event* const event : {&first_, &second_}) {
    event->set();
    scheduler_.run_ready();
    EXPECT_EQ(calls, 2);
  }
  first_.set();
  scheduler_.run_ready();
  EXPECT_EQ(scheduler_.fiber_count(), 0U);
}

TEST_F(Resting, CancellingFreesWhatTheTaskHolds) {
  const auto held = std::make_shared<int>();
  const TaskId task =
      scheduler_.spawn("stream", [this, held](Yield& yield) { first_.rest(yield); });
  scheduler_.run_ready();
  EXPECT_EQ(held.use_count(), 2);
  scheduler_.cancel(task);
  EXPECT_EQ(held.use_count(), 1);
}

TEST_F(Resting, FloodsLeaveStacksToOtherTasks) {
  scheduler_.limit_stacks(400);
  flood("put", 1000);
  EXPECT_EQ(scheduler_.stack_count(), 200U);
  for (int i = 0; i < 1000; ++i) scheduler_.spawn("read", [&](Yield& own) { first_.wait(own); });
  scheduler_.spawn("raft", [&](Yield&) { log_ = "raft"; });
  scheduler_.run_ready();
  EXPECT_EQ(scheduler_.stack_count(), 300U);
  EXPECT_EQ(log_, "raft");
  first_.set();
  scheduler_.run_ready();
  EXPECT_EQ(scheduler_.fiber_count() + scheduler_.stack_count(), 0U);
}

TEST_F(Resting, TasksGetTheirStacksInOrderUnlessTheyAreCancelled) {
  scheduler_.limit_stacks(1);
  flood("put", 7);
  EXPECT_EQ(log_, "01");
  scheduler_.cancel(last_);
  first_.set();
  scheduler_.run_ready();
  EXPECT_EQ(log_, "012345");
}

}  // namespace
}  // namespace plumbline::fiber
