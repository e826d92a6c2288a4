// Single rules. The model `space` checks them together (tests/scenarios/stores/model).

#include "nodes/log/space.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>

namespace plumbline::log {
namespace {

// With segments of 10 bytes, the mark is 100.
class SpaceOfNode : public testing::Test {
 protected:
  SpaceOfNode() { measure(150); }

  Space::Facts facts(std::uint64_t free) const {
    return {.now = now_, .free = free, .state_bytes = 80};
  }
  Space::Update measure(std::uint64_t free) {
    const Space::Update update = space_.measure(facts(free));
    if (update.take != 0) space_.note_taken();
    return update;
  }

  Instant now_;
  Space space_{10};
};

TEST_F(SpaceOfNode, FailureReleasesTheReserveUntilTheMarkIsFreeAgain) {
  EXPECT_EQ(space_.held(), 100U);
  space_.note_failure();
  EXPECT_TRUE(measure(50).releases);
  EXPECT_FALSE(space_.is_due(now_, 0, false));
  EXPECT_FALSE(measure(24).offers_segment);
  EXPECT_EQ(space_.state(), Space::State::kExhausted);
  EXPECT_TRUE(measure(99).offers_segment);
  EXPECT_EQ(space_.state(), Space::State::kFull);
  EXPECT_EQ(measure(100).take, 100U);
  EXPECT_FALSE(space_.is_full());
}

TEST_F(SpaceOfNode, NewStateIsMeasuredBeforeTheNextSegment) {
  EXPECT_FALSE(space_.is_due(now_, 0, false));
  space_.note_new_state();
  EXPECT_TRUE(space_.is_due(now_, 0, false));
  EXPECT_EQ(measure(50).take, 100U);
  EXPECT_FALSE(space_.is_due(now_, 0, false));
}

TEST_F(SpaceOfNode, FailureWhileTheReserveIsTakenReleasesItAgain) {
  space_.note_log_failure(now_);
  EXPECT_EQ(space_.measure(facts(100)).take, 100U);
  space_.note_failure();
  space_.note_taken();
  EXPECT_TRUE(measure(0).releases);
}

TEST_F(SpaceOfNode, SnapshotThatArrivesWhileTheReserveGrowsBorrowsItOnlyIfItMust) {
  EXPECT_EQ(space_.measure({.now = now_, .free = 500, .state_bytes = 180}).take, 200U);
  ASSERT_TRUE(space_.admit(facts(500), 300));
  EXPECT_FALSE(space_.is_full());
  ASSERT_TRUE(space_.admit(facts(500), 100)) << "it would fit beside the former reserve";
  EXPECT_EQ(space_.state(), Space::State::kReleasing);
}

TEST_F(SpaceOfNode, SnapshotBorrowsTheReserveUntilItHasArrived) {
  const std::optional<Space::ClaimId> claim = space_.admit(facts(50), 140);
  ASSERT_TRUE(claim);
  EXPECT_TRUE(measure(50).releases);
  EXPECT_EQ(measure(150).take, 0U);
  EXPECT_FALSE(space_.admit(facts(150), 1)) << "the first one needs that space";
  space_.end(claim.value());
  now_ = now_ + Space::kFailureCountsFor;
  EXPECT_EQ(measure(150).take, 100U);
}

TEST_F(SpaceOfNode, SmallSnapshotLeavesTheNodeWritable) {
  EXPECT_TRUE(space_.admit(facts(50), 40));
  EXPECT_FALSE(space_.is_full());
}

TEST_F(SpaceOfNode, NodeIsStuckWhileALeaderRepeatsASnapshotThatDoesNotFit) {
  EXPECT_FALSE(space_.admit(facts(50), 141));
  EXPECT_EQ(space_.wanted_bytes(now_), 151U);
  for (int i = 0; i < 10; ++i) {
    now_ = now_ + seconds(1);
    EXPECT_EQ(measure(150).take, 0U);
    EXPECT_FALSE(space_.admit(facts(150), 141));
  }
  EXPECT_EQ(space_.wanted_bytes(now_), 151U);
  now_ = now_ + Space::kFailureCountsFor;
  EXPECT_EQ(space_.wanted_bytes(now_), 0U);
  EXPECT_EQ(measure(150).take, 100U);
}

TEST_F(SpaceOfNode, ReserveFitsBesideTheWorkOnlyWithTwiceTheMarkAndAllClaims) {
  space_.note_log_failure(now_);
  EXPECT_FALSE(space_.fits_reserve_beside_work(199));
  EXPECT_TRUE(space_.fits_reserve_beside_work(200));
  space_.claim(30);
  EXPECT_FALSE(space_.fits_reserve_beside_work(229));
  EXPECT_TRUE(space_.fits_reserve_beside_work(UINT64_MAX));
}

}  // namespace
}  // namespace plumbline::log
