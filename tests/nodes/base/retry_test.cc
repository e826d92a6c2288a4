#include "nodes/base/retry.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace plumbline {
namespace {

class RetryTest : public testing::Test {
 protected:
  struct Time {
    Instant at;
    Instant now() const { return at; }
    void sleep_until(int /*yield*/, Instant when) { at = when; }
  };

  // The last attempt of the script repeats. An unknown one uses all of its time.
  Retry::Verdict run(const std::vector<Retry::Attempt>& script) {
    std::size_t made = 0;
    asked.clear();
    return retry.run(yield, world, [&](Instant limit) {
      asked += std::to_string(server) + "@" + std::to_string(time.at.ns) + " ";
      const Retry::Attempt attempt = script[std::min(made++, script.size() - 1)];
      if (attempt.verdict == Retry::kUnknown) time.at = limit;
      return attempt;
    });
  }

  int yield = 0;
  Time time;
  struct {
    Time& clock;
    Time& tasks;
  } world{time, time};
  std::size_t server = 0;
  std::string asked;  // SERVER@TIME for each attempt
  Retry retry{.server = server,
              .servers = 3,
              .deadline = Instant() + nanoseconds(100),
              .patience = nanoseconds(5),
              .pause = Retry::always(nanoseconds(10))};
};

TEST_F(RetryTest, FollowsHintsRotatesAndStaysWithTheServerThatAnswers) {
  EXPECT_EQ(run({{Retry::kFailed, 2}, {Retry::kFailed}, {Retry::kFailed}, {Retry::kAnswered}}),
            Retry::kAnswered);
  EXPECT_EQ(asked, "0@0 2@10 1@20 2@30 ") << "0 may repeat its hint for ever";
  EXPECT_EQ(run({{Retry::kRefused}}), Retry::kRefused);
  EXPECT_EQ(asked, "2@30 ");
}

TEST_F(RetryTest, HintedServerThatFailsIsNotAskedAgainAtOnce) {
  EXPECT_EQ(run({{Retry::kFailed, 1}, {Retry::kFailed}, {Retry::kAnswered}}), Retry::kAnswered);
  EXPECT_EQ(asked, "0@0 1@10 2@20 ");
}

TEST_F(RetryTest, UnknownOutcomeIsNotRepeatedUnlessThatIsSafe) {
  EXPECT_EQ(run({{Retry::kUnknown}, {Retry::kAnswered}}), Retry::kUnknown);
  EXPECT_EQ(asked, "0@0 ");
}

TEST_F(RetryTest, UnknownOutcomeStaysUnknownUntilAnAnswer) {
  retry.may_repeat = true;
  EXPECT_EQ(run({{Retry::kUnknown}, {Retry::kAnswered}}), Retry::kAnswered);
  EXPECT_EQ(run({{Retry::kUnknown}, {Retry::kRefused}}), Retry::kUnknown);
  EXPECT_EQ(run({{Retry::kUnknown}, {Retry::kFailed}}), Retry::kUnknown);
}

TEST_F(RetryTest, GivesUpWhenOnlyTheReserveWouldBeLeft) {
  retry.reserve = nanoseconds(70);
  EXPECT_EQ(run({{Retry::kFailed}}), Retry::kFailed);
  EXPECT_EQ(time.at.ns, 20);
}

TEST_F(RetryTest, ClientThatWaitsForTheDeadlineSendsNothingAfterIt) {
  retry.waits_for_deadline = true;
  retry.pause = Retry::always(nanoseconds(60));
  run({{Retry::kFailed}});
  EXPECT_EQ(time.at.ns, 100);
  EXPECT_EQ(run({{Retry::kAnswered}}), Retry::kFailed);
  EXPECT_EQ(asked, "");
}

TEST_F(RetryTest, ASlowRefusalOfAnOverloadedServerLengthensThePause) {
  retry.run(yield, world, [&](Instant) {
    asked += std::to_string(time.at.ns) + " ";
    time.at = time.at + nanoseconds(time.at.ns == 0 ? 1 : 10);
    return Retry::Attempt{Retry::kFailed, 0, /*is_overloaded=*/true};
  });
  EXPECT_EQ(asked, "0 11 61 ");
}

TEST_F(RetryTest, WithoutAPauseEachServerIsAskedOnce) {
  retry.pause = nullptr;
  run({{Retry::kFailed}});
  EXPECT_EQ(asked, "0@0 1@0 2@0 ");
}

TEST_F(RetryTest, PatienceGrowsAfterFourTimeoutsAndEndsAtTheDeadline) {
  retry.may_repeat = retry.patience_grows = true;
  retry.patience = nanoseconds(15);
  retry.pause = [](int) { return std::nullopt; };
  run({{Retry::kUnknown}});
  EXPECT_EQ(asked, "0@0 1@15 2@30 0@45 1@60 2@90 ");
  EXPECT_EQ(time.at.ns, 100);
}

TEST_F(RetryTest, FailureKeepsTheServerThatAConcurrentRequestHasChosen) {
  retry.run(yield, world, [&](Instant) {
    server = 2;
    return Retry::Attempt{Retry::kUnknown};
  });
  EXPECT_EQ(server, 2U);
}

}  // namespace
}  // namespace plumbline
