#include "real/asio/loop_load.h"

#include <gtest/gtest.h>

namespace plumbline::real {
namespace {

bool is_busy_after(LoopLoad& load, int cpu_ms, std::uint64_t answers, std::uint64_t turns) {
  load.add({milliseconds(100), milliseconds(cpu_ms), answers, turns});
  return load.is_busy();
}

TEST(LoopLoad, OneClientStaysOnTheLoopHoweverFastItIs) {
  LoopLoad load;
  EXPECT_FALSE(is_busy_after(load, 99, 5'000, 5'000));
}

TEST(LoopLoad, BurstsStayOnALoopThatHasTimeForThem) {
  LoopLoad load;
  EXPECT_FALSE(is_busy_after(load, 45, 2'000, 20));
}

TEST(LoopLoad, ConnectionsLeaveABusyLoopAndStayAwayWhileTheLoadLasts) {
  LoopLoad load;
  EXPECT_TRUE(is_busy_after(load, 80, 4'000, 100));
  EXPECT_TRUE(is_busy_after(load, 45, 2'000, 1'000));
  EXPECT_TRUE(is_busy_after(load, 250, 10'000, 10'000)) << "the threads keep up";
}

TEST(LoopLoad, ConnectionsReturnWhenOneClientOrNoneIsLeft) {
  LoopLoad load;
  EXPECT_TRUE(is_busy_after(load, 80, 4'000, 100));
  EXPECT_FALSE(is_busy_after(load, 90, 1'000, 1'000));
  EXPECT_TRUE(is_busy_after(load, 80, 4'000, 100));
  EXPECT_FALSE(is_busy_after(load, 0, 0, 0));
}

}  // namespace
}  // namespace plumbline::real
