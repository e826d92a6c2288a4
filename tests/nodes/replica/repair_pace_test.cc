#include "nodes/replica/repair_pace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

namespace plumbline::replica {
namespace {

using Verdict = RepairPace::Verdict;

constexpr std::uint64_t kMb = 1'000'000;
constexpr std::uint64_t kWriteBytes = 10'000;
constexpr std::uint64_t kStepsInSecond = 10;

// A leader with steady writers, each of whose bytes takes space in the backlog and in the state.
struct PacedRepair {
  std::uint64_t snapshot = 300 * kMb;
  std::uint64_t link = 10 * kMb;  // bytes in a second
  std::uint64_t writes = 3 * kMb;
  std::uint64_t space = 10'000 * kMb;
  std::uint64_t lag_max = UINT64_MAX;

  std::uint64_t lag = 0;
  std::uint64_t written = 0;
  std::uint64_t held_back = 0;
  std::uint64_t steps = 0;
  RepairPace pace{facts()};

  RepairPace::Facts facts() const {
    return {.now = Instant() + seconds(1) * static_cast<std::int64_t>(steps) / kStepsInSecond,
            .snapshot_left = snapshot,
            .lag = lag,
            .written = written,
            .free = space - std::min(space, lag + written),
            .lag_max = lag_max};
  }
  bool has_ended() const { return snapshot == 0 && lag == 0; }

  Verdict run(std::uint64_t seconds_max) {
    for (std::uint64_t left = seconds_max * kStepsInSecond; left > 0 && !has_ended(); --left) {
      for (std::uint64_t bytes = 0; bytes < writes / kStepsInSecond; bytes += kWriteBytes) {
        const std::uint64_t added = pace.admit(kWriteBytes) ? kWriteBytes : 0;
        held_back += kWriteBytes - added;
        lag += added;
        written += added;
      }
      const std::uint64_t of_snapshot = std::min(snapshot, link / kStepsInSecond);
      snapshot -= of_snapshot;
      lag -= std::min(lag, link / kStepsInSecond - of_snapshot);
      ++steps;
      // During a stall, the disk may fill until the transfer counts as stopped.
      EXPECT_TRUE(facts().free > 0 || link == 0);
      if (const Verdict verdict = pace.observe(facts()); verdict != Verdict::kKeep) return verdict;
    }
    return Verdict::kKeep;
  }
};

TEST(RepairPace, WithSpaceNoWriterIsSlowed) {
  PacedRepair repair;
  EXPECT_EQ(repair.run(45), Verdict::kKeep);
  EXPECT_TRUE(repair.has_ended());
  EXPECT_EQ(repair.held_back, 0U);
}

TEST(RepairPace, OnAShortDiskTheWritersAreSlowedUntilTheRepairEnds) {
  PacedRepair repair{.space = 60 * kMb};
  EXPECT_EQ(repair.run(45), Verdict::kKeep);
  EXPECT_TRUE(repair.has_ended());
  EXPECT_GT(repair.held_back, 0U);
}

TEST(RepairPace, ATransferThatIsSlowerThanTheWritersHoldsNoneBackAndFillsNoDisk) {
  PacedRepair repair{.link = 2 * kMb, .space = 60 * kMb};
  EXPECT_EQ(repair.run(45), Verdict::kNoSpace);
  EXPECT_EQ(repair.held_back, 0U);
}

TEST(RepairPace, ATransferThatStallsLetsTheWritersGoOn) {
  PacedRepair repair{.space = 60 * kMb};
  ASSERT_EQ(repair.run(10), Verdict::kKeep);
  ASSERT_TRUE(repair.pace.slows_writers());
  repair.link = 0;
  ASSERT_EQ(repair.run(1), Verdict::kKeep);
  EXPECT_FALSE(repair.pace.slows_writers());
  EXPECT_EQ(repair.run(9), Verdict::kNoSpace);
}

TEST(RepairPace, ABacklogEndsWhenAnotherSnapshotIsShorter) {
  PacedRepair repair{.link = 2 * kMb, .lag_max = 500 * kMb};
  EXPECT_EQ(repair.run(1000), Verdict::kTooLong);
}

}  // namespace
}  // namespace plumbline::replica
