#include "scenarios/campaign/crashes/watchdog.h"

#include <gtest/gtest.h>
#include <poll.h>

#include "scenarios/campaign/fork_pool.h"

namespace plumbline::scenarios {
namespace {

TEST(EventTimerTest, WaitingForAProcessorDoesNotCount) {
  EventTimer timer;
  for (int i = 0; i < 10'000; ++i) timer.add({.computed = seconds(30)});
  EXPECT_EQ(timer.total(), Duration{});
}

TEST(EventTimerTest, AStoppedMachineCountsLittle) {
  EventTimer timer;
  timer.add({.computed = seconds(1)});
  timer.add({.computed = seconds(600)});
  EXPECT_LT(timer.total(), seconds(1));
}

TEST(EventTimerTest, ComputingAndSleepingAddUp) {
  EventTimer timer;
  timer.add({});
  timer.add({.computed = milliseconds(30)});
  EXPECT_FALSE(timer.has_mostly_slept());
  for (int i = 0; i < 2; ++i) timer.add({.computed = milliseconds(30), .is_asleep = true});
  EXPECT_EQ(timer.total(), milliseconds(30) + EventTimer::kInterval * 2);
  EXPECT_TRUE(timer.has_mostly_slept());
}

TEST(WatchdogTest, TheLimitHoldsOnlyWhileEventsRun) {
  const auto checker = [] {
    sim::vitals->event_time_max = milliseconds(1);
    ::poll(nullptr, 0, 200);
    return "checked";
  };
  const auto event = [] {
    sim::vitals->event_time_max = milliseconds(1);
    const sim::TimedScope timed;
    ::poll(nullptr, 0, -1);
    return "woken";
  };
  const std::vector<JobEnd> ends = ForkPool({.jobs = 2}).run_all({checker, event});
  EXPECT_EQ(ends[0].answer, "checked");
  EXPECT_TRUE(ends[1].has_hung());
}

}  // namespace
}  // namespace plumbline::scenarios
