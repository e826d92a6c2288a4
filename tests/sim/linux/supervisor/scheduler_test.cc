#include "sim/linux/threads/scheduler.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

namespace plumbline::supervisor {
namespace {

constexpr Event kLock{Event::kFutex, 1, 0x1000};

Scheduler with_threads(int count, std::uint64_t seed = 1) {
  Scheduler scheduler;
  scheduler.set_seed(seed);
  for (ThreadId id = 1; id <= count; ++id) scheduler.add(id);
  return scheduler;
}

std::vector<ThreadId> let_all_wait(Scheduler& scheduler, std::optional<Nanos> deadline = {}) {
  std::vector<ThreadId> order;
  for (; scheduler.next(); scheduler.wait(kLock, deadline)) order.push_back(*scheduler.next());
  return order;
}

Nanos poll_through_nap(Scheduler& scheduler) {
  while (scheduler.next()) scheduler.count_empty_poll();
  const Nanos nap = scheduler.next_deadline().value() - scheduler.now();
  scheduler.advance_to(scheduler.now() + nap);
  return nap;
}

TEST(SupervisorScheduler, TheHighestThreadRunsUntilItGivesWay) {
  std::set<ThreadId> highest;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    Scheduler scheduler = with_threads(3);
    scheduler.draw_priorities(seed);
    std::vector<ThreadId> order;
    for (int turn = 0; turn < 4; ++turn, scheduler.give_way()) {
      order.push_back(scheduler.next().value());
      scheduler.yield();
      EXPECT_EQ(scheduler.next(), order.back());
    }
    EXPECT_EQ(std::set(order.begin(), order.end()).size(), 3U);
    EXPECT_EQ(order.back(), order.front());
    highest.insert(order.front());
  }
  EXPECT_EQ(highest.size(), 3U);
}

TEST(SupervisorScheduler, AThreadThatOnlyWaitsForALockIsNoRival) {
  for (const std::optional<Nanos> deadline : {std::optional<Nanos>(), {1'000}}) {
    Scheduler scheduler = with_threads(2);
    scheduler.next();
    EXPECT_TRUE(scheduler.has_rival());
    scheduler.wait(kLock, deadline);
    scheduler.next();
    EXPECT_EQ(scheduler.has_rival(), deadline.has_value());
  }
}

TEST(SupervisorScheduler, SeedsRepeatAndReachEachOrder) {
  std::set<std::vector<ThreadId>> orders;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    Scheduler first = with_threads(3, seed);
    Scheduler second = with_threads(3, seed);
    EXPECT_EQ(*orders.insert(let_all_wait(first)).first, let_all_wait(second));
  }
  EXPECT_EQ(orders.size(), 6U);
}

TEST(SupervisorScheduler, ThreadRunsUntilItYields) {
  Scheduler scheduler = with_threads(3);
  std::set<ThreadId> ran;
  for (int i = 0; i < 50; ++i) ran.insert(*scheduler.next());
  EXPECT_EQ(ran.size(), 1U);
  for (int i = 0; i < 50; ++i, scheduler.yield()) ran.insert(*scheduler.next());
  EXPECT_EQ(ran.size(), 3U);
}

TEST(SupervisorScheduler, WakeTakesTheLongestWaiterOfItsEvent) {
  Scheduler scheduler = with_threads(3);
  const std::vector<ThreadId> order = let_all_wait(scheduler);
  EXPECT_EQ(scheduler.wake({Event::kFutex, 2, kLock.address}), 0);
  EXPECT_EQ(scheduler.wake(kLock, 1), 1);
  EXPECT_EQ(let_all_wait(scheduler), std::vector{order[0]});
  EXPECT_EQ(scheduler.wake(kLock), 3);
}

TEST(SupervisorScheduler, EarliestDeadlineEndsOnlyItsWait) {
  Scheduler scheduler = with_threads(3);
  const ThreadId early = *scheduler.next();
  scheduler.wait(kLock, 100);
  let_all_wait(scheduler, 200);
  EXPECT_EQ(scheduler.next_deadline(), 100);
  scheduler.advance_to(99);
  EXPECT_FALSE(scheduler.next());
  scheduler.advance_to(100);
  EXPECT_EQ(scheduler.next(), early);
  EXPECT_EQ(scheduler.woken_by(early), WokenBy::kDeadline);
  EXPECT_EQ(scheduler.next_deadline(), 200);
}

TEST(SupervisorScheduler, SignalDoesNotReplaceAnEarlierWake) {
  Scheduler scheduler = with_threads(2);
  const std::vector<ThreadId> order = let_all_wait(scheduler);
  scheduler.wake(kLock, 1);
  for (const ThreadId id : order) scheduler.interrupt(id);
  EXPECT_EQ(scheduler.woken_by(order[0]), WokenBy::kEvent);
  EXPECT_EQ(scheduler.woken_by(order[1]), WokenBy::kSignal);
}

TEST(SupervisorScheduler, RemovedThreadLeavesNoDeadline) {
  Scheduler scheduler = with_threads(1);
  let_all_wait(scheduler, 100);
  scheduler.remove(1);
  EXPECT_FALSE(scheduler.next_deadline());
  EXPECT_FALSE(scheduler.next());
}

TEST(SupervisorScheduler, ClockNeverRepeatsOrFalls) {
  Scheduler scheduler = with_threads(1);
  scheduler.next();
  EXPECT_EQ(scheduler.read_clock(), 200);
  scheduler.advance_to(100);
  EXPECT_EQ(scheduler.read_clock(), 400);
}

TEST(SupervisorScheduler, ExtraDrawChangesNoLaterStep) {
  Scheduler first = with_threads(1);
  Scheduler second = first;
  EXPECT_NE(first.draw(), first.draw());
  first.advance_to(1);
  second.advance_to(1);
  EXPECT_EQ(first.draw(), second.draw());
}

TEST(SupervisorScheduler, NapsGrowToTheirLimitUntilTheThreadWaits) {
  Scheduler scheduler = with_threads(1);
  EXPECT_EQ(poll_through_nap(scheduler), Scheduler::kNapStep);
  EXPECT_EQ(poll_through_nap(scheduler), 2 * Scheduler::kNapStep);
  for (int i = 0; i < 500; ++i) poll_through_nap(scheduler);
  EXPECT_EQ(poll_through_nap(scheduler), Scheduler::kNapMax);
  let_all_wait(scheduler);
  scheduler.wake(kLock);
  EXPECT_EQ(poll_through_nap(scheduler), Scheduler::kNapMax);
  let_all_wait(scheduler);
  scheduler.advance_to(scheduler.now() + Scheduler::kNapMax);
  scheduler.wake(kLock);
  EXPECT_EQ(poll_through_nap(scheduler), Scheduler::kNapStep);
}

TEST(SupervisorScheduler, ThreadThatMakesProgressTakesNoNap) {
  Scheduler scheduler = with_threads(1);
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(scheduler.next());
    scheduler.count_progress();
    scheduler.count_empty_poll();
  }
}

TEST(SupervisorScheduler, InputEndsANapAndTheTimeoutBeforeItStays) {
  Scheduler scheduler = with_threads(1);
  EXPECT_EQ(let_all_wait(scheduler, 0).size(), 8U);
  scheduler.wake({Event::kFiles});
  EXPECT_EQ(scheduler.next(), 1);
  EXPECT_EQ(scheduler.woken_by(1), WokenBy::kDeadline);
}

// Three threads make 3,000 calls. Returns which thread ran at which time.
std::vector<std::pair<ThreadId, Nanos>> work(std::uint64_t seed, bool logs) {
  Scheduler scheduler = with_threads(3, seed);
  scheduler.let_work_take_time();
  scheduler.end_start();
  std::vector<std::pair<ThreadId, Nanos>> runs;
  for (Nanos step = 0; runs.size() < 3'000; scheduler.begin_call()) {
    while (!scheduler.next()) scheduler.advance_to(step = scheduler.next_deadline().value());
    EXPECT_LE(scheduler.now() - step, Scheduler::kStepMax);
    if (logs) {
      scheduler.read_clock();
      scheduler.begin_call();
      scheduler.count_log();
    }
    runs.emplace_back(*scheduler.next(), scheduler.now());
    scheduler.count_progress();
  }
  return runs;
}

TEST(SupervisorScheduler, CallsTakeTimeAndLogsChangeNothing) {
  const auto runs = work(1, false);
  EXPECT_GE(runs.back().second - runs.front().second, 2'990 * Pace::kCallMin);
  EXPECT_EQ(runs, work(1, true));
  EXPECT_NE(runs.front(), work(2, false).front());
}

TEST(SupervisorScheduler, RandomBytesIgnoreTimeAndOtherRequests) {
  Scheduler first = with_threads(2);
  Scheduler second = first;
  second.advance_to(1'000'000'000);
  second.next();
  second.random_bytes(1, 4);
  EXPECT_NE(second.random_bytes(2, 8), second.random_bytes(2, 8));
  EXPECT_EQ(first.random_bytes(1, 8), second.random_bytes(1, 8));
}

TEST(SupervisorPace, SomeSeedsHaveLongHoldsAndAllKeepTheirShare) {
  constexpr Nanos kEnd = 1'000'000'000;
  std::set<bool> has_long_holds;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    Pace pace;
    pace.set_seed(seed);
    Nanos sum = 0, longest = 0;
    for (Nanos now = 0; now < kEnd; now += 20'000) {
      const Nanos hold = pace.hold_duration(now);
      sum += hold;
      longest = std::max(longest, hold);
    }
    EXPECT_LE(sum, kEnd / Pace::kHoldShare + longest);
    has_long_holds.insert(longest > Pace::kHoldMax);
  }
  EXPECT_EQ(has_long_holds.size(), 2U);
}

}  // namespace
}  // namespace plumbline::supervisor
