#include "real/asio/loop_load.h"

#include <gtest/gtest.h>

namespace plumbline::real {
namespace {

// The clients take turns.
bool is_busy_after(LoopLoad& load, int cpu_ms, std::uint64_t clients, int answers_per_turn,
                   int idle_ms = 200) {
  LoopLoad::Period period{.time = milliseconds(100),
                          .cpu_time = milliseconds(cpu_ms),
                          .idle_time = milliseconds(idle_ms)};
  for (int i = 0; i < 1'200; ++i) period.add_answer(i % answers_per_turn == 0, clients);
  load.add(period);
  return load.is_busy();
}

TEST(LoopLoad, OneClientStaysOnTheLoopHoweverFastItIs) {
  LoopLoad load;
  EXPECT_FALSE(is_busy_after(load, 101, 1, 1));
  EXPECT_FALSE(is_busy_after(load, 99, 1, 2)) << "each answer is a head and a body";
}

TEST(LoopLoad, ManyClientsStayOnALoopThatHasTimeForThem) {
  LoopLoad load;
  EXPECT_FALSE(is_busy_after(load, 45, 100, 100));
}

TEST(LoopLoad, ManyClientsLeaveABusyLoopEvenIfItAnswersOneAtATime) {
  LoopLoad load;
  EXPECT_TRUE(is_busy_after(load, 80, 100, 1));
  EXPECT_TRUE(is_busy_after(load, 45, 100, 1));
}

TEST(LoopLoad, OneConnectionWithManyCallsLeavesABusyLoop) {
  LoopLoad load;
  EXPECT_TRUE(is_busy_after(load, 80, 1, 20));
  EXPECT_TRUE(is_busy_after(load, 150, 1, 1)) << "the thread keeps up, so batches are short";
}

TEST(LoopLoad, ConnectionsLeaveABusyLoopOnlyWhileItGetsAWholeCore) {
  LoopLoad load;
  EXPECT_FALSE(is_busy_after(load, 65, 100, 40, 10)) << "other nodes share its core";
  EXPECT_TRUE(is_busy_after(load, 95, 100, 40, 10));
  EXPECT_TRUE(is_busy_after(load, 190, 100, 40, 0)) << "the thread uses a further core";
  EXPECT_FALSE(is_busy_after(load, 70, 100, 40, 0)) << "other programs have taken both";
}

TEST(LoopLoad, ConnectionsReturnWhenOneClientOrLittleLoadIsLeft) {
  LoopLoad load;
  EXPECT_TRUE(is_busy_after(load, 80, 100, 40));
  EXPECT_FALSE(is_busy_after(load, 90, 1, 1));
  EXPECT_TRUE(is_busy_after(load, 80, 100, 40));
  EXPECT_FALSE(is_busy_after(load, 10, 100, 1));
}

}  // namespace
}  // namespace plumbline::real
