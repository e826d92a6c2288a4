#include "nodes/replica/lag.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

namespace plumbline::replica {
namespace {

constexpr Duration kStep = milliseconds(100);

// In each step, the others apply ten entries.
class Following : public testing::Test {
 protected:
  void pass(Duration time, std::uint64_t own_per_step, std::uint64_t theirs_per_step = 10) {
    for (const Instant end = now_ + time; now_ < end; now_ = now_ + kStep) {
      theirs_ = theirs_.plus(theirs_per_step);
      lag_.note_other(theirs_, own_, now_);
      own_ = std::min(theirs_, own_.plus(own_per_step));
      lag_.note_applied(own_, now_);
    }
  }
  bool is_behind() const { return lag_.is_behind(now_); }

  Lag lag_;
  Instant now_ = Instant() + seconds(100);
  LogIndex own_;
  LogIndex theirs_;
};

TEST_F(Following, AMemberThatAppliesNothingIsBehindAfterThreeSeconds) {
  pass(seconds(10), 10);
  pass(seconds(2), 0);
  EXPECT_FALSE(is_behind());
  pass(seconds(2), 0);
  EXPECT_TRUE(is_behind());
}

TEST_F(Following, AStoreThatStandsStillHasNoMemberThatIsBehind) {
  pass(seconds(1), 10);
  pass(seconds(60), 0, 0);
  EXPECT_FALSE(is_behind());
}

TEST_F(Following, AMemberThatIsSlowerThanTheWritesFallsBehind) {
  pass(seconds(10), 9);
  EXPECT_FALSE(is_behind());
  pass(seconds(40), 9);
  EXPECT_TRUE(is_behind());
}

TEST_F(Following, AMemberServesAgainWhenItsLagIsBelowASecond) {
  pass(seconds(10), 0);
  pass(seconds(8), 20);
  EXPECT_TRUE(is_behind()) << "it lags by two seconds";
  pass(seconds(3), 20);
  EXPECT_FALSE(is_behind());
}

TEST_F(Following, SnapshotsCountUntilTheMemberHasCaughtUp) {
  pass(seconds(5), 0);
  EXPECT_EQ(lag_.note_snapshot(), 1U);
  pass(seconds(5), 5);
  EXPECT_EQ(lag_.note_snapshot(), 2U);
  pass(seconds(5), 100);
  EXPECT_EQ(lag_.snapshots(), 0U);
}

}  // namespace
}  // namespace plumbline::replica
