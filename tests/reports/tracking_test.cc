#include "reports/campaign/tracking.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "reports/campaign/acceptances.h"
#include "reports/campaign/suite_formats.h"

namespace plumbline::reports {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Ending = Retest::Ending;

constexpr const char* kStale = "map/violation/linearizability/stale-read";
constexpr const char* kLost = "map/violation/linearizability/lost-write";

Retest retest_with(Share saved, std::size_t passes, std::vector<Ending> others = {}) {
  others.insert(others.end(), passes, Ending::kPass);
  return {.saved = saved, .own = {Ending::kPass}, .neighbours = std::move(others)};
}

// One seed passes, and one fails with each identity.
SuiteSummary night_with(const std::vector<std::string>& identities,
                        const std::string& scenario = "power") {
  std::string lines;
  for (std::size_t seed = 0; seed <= identities.size(); ++seed) {
    Json line = {{"type", "seed"}, {"scenario", scenario}, {"seed", seed}, {"verdict", "pass"}};
    if (seed < identities.size()) {
      line.update({{"verdict", "violation"},
                   {"signature", "violation/linearizability"},
                   {"identity", identities[seed]}});
    }
    lines += dumped(line) + "\n";
  }
  return summarize(lines);
}

class Nights : public ::testing::Test {
 protected:
  // The memory passes through its JSON, as it does between two baselines.
  std::vector<std::string> play(SuiteSummary night, const Retest& retest = {}) {
    night.occasion.commit = "c" + std::to_string(++nights);
    track_failures(
        tracked_in(tracked_json(last.tracked)),
        [&](const TrackedFailure&) { return checker::Result<Retest>(retest); }, night);
    last = std::move(night);
    std::vector<std::string> statuses;
    for (const TrackedFailure& failure : last.tracked) statuses.push_back(failure.status());
    return statuses;
  }

  SuiteSummary last;
  int nights = 0;
};

TEST(Retest, FewFailuresProveNoFix) {
  EXPECT_EQ(retest_with({5, 20}, 20).answer(), Retest::Answer::kFixed);
  EXPECT_EQ(retest_with({4, 20}, 20).answer(), Retest::Answer::kUnproven);
  EXPECT_EQ(retest_with({4, 20}, 60).answer(), Retest::Answer::kFixed);
  EXPECT_EQ(retest_with({}, 1000).answer(), Retest::Answer::kUnproven);
  EXPECT_EQ(retest_with({9, 20}, 20).describe(),
            "failed in 9 of 20 neighbouring runs when it was saved, and in 0 of 20 now");
  EXPECT_THAT(retest_with({1, 20}, 20).describe(), HasSubstr("prove nothing"));
}

TEST(Retest, AnotherFailureIsNoPass) {
  const std::vector<Ending> others(19, Ending::kOtherFailure);
  EXPECT_EQ(retest_with({9, 20}, 1, others).answer(), Retest::Answer::kUnproven);
}

TEST(Retest, OneFailureIsNoFix) {
  EXPECT_EQ(retest_with({20, 20}, 19, {Ending::kSameFailure}).answer(),
            Retest::Answer::kStillFails);
  Retest own = retest_with({20, 20}, 20);
  own.own.push_back(Ending::kSameFailure);
  EXPECT_EQ(own.answer(), Retest::Answer::kStillFails);
}

TEST_F(Nights, AFailureIsNewKnownFixedAndBackAgain) {
  EXPECT_THAT(play(night_with({kStale})), ElementsAre("new"));
  EXPECT_THAT(play(night_with({kStale})), ElementsAre("known"));
  EXPECT_THAT(play(night_with({}), retest_with({9, 20}, 20)), ElementsAre("fixed"));
  EXPECT_EQ(last.tracked[0].last.commit, "c2");
  EXPECT_FALSE(last.worst_open_failure());
  EXPECT_THAT(play(night_with({})), ElementsAre("fixed before"));
  EXPECT_EQ(tracked_section(last), "");
  EXPECT_THAT(play(night_with({kStale})), ElementsAre("back again"));
  EXPECT_EQ(last.clusters[0].status(), "back again");
  EXPECT_EQ(last.tracked[0].first.commit, "c1");
  EXPECT_THAT(tracked_markdown(last), HasSubstr("██▁▁█"));
}

TEST_F(Nights, TheSamePropertyWithAnotherCauseIsNew) {
  play(night_with({kStale}));
  EXPECT_THAT(play(night_with({kStale, kLost})), ElementsAre("new", "known"));
  EXPECT_EQ(last.tracked[0].identity, kLost);
}

TEST_F(Nights, OnlyARetestCallsAFailureFixed) {
  play(night_with({kStale}));
  EXPECT_THAT(play(night_with({}, "other"), retest_with({9, 20}, 20)), ElementsAre("not run"));
  EXPECT_THAT(play(night_with({}), retest_with({1, 20}, 20)), ElementsAre("not seen"));
  EXPECT_TRUE(last.gone.empty());
  EXPECT_FALSE(last.worst_open_failure());
}

TEST_F(Nights, ARetestThatFailsFailsTheCampaign) {
  play(night_with({kStale}));
  EXPECT_THAT(play(night_with({}), retest_with({9, 20}, 19, {Ending::kSameFailure})),
              ElementsAre("known"));
  EXPECT_EQ(last.worst_open_failure(), SeedVerdict::kViolation);
  EXPECT_THAT(suite_junit(last), HasSubstr("failures=\"1\""));
  EXPECT_THAT(suite_page(last), HasSubstr("but a retest fails"));
}

TEST_F(Nights, AnOldBaselineNeedsTheScenarioToAgree) {
  const TrackedFailure old{.signature = "violation/linearizability", .scenarios = {"power"}};
  for (const auto& [scenario, status] : {std::pair("power", "known"), {"other", "new"}}) {
    SuiteSummary night = night_with({kStale}, scenario);
    track_failures(std::vector{old}, nullptr, night);
    EXPECT_EQ(night.clusters[0].status(), status);
  }
}

TEST_F(Nights, AnAcceptanceHoldsThroughItsLastDay) {
  play(night_with({kStale}));
  SuiteSummary late = last;
  accept_failures({{kStale, "2027-01-31"}}, "2027-01-31", last);
  EXPECT_FALSE(last.worst_open_failure());
  EXPECT_THAT(suite_junit(last), HasSubstr("failures=\"0\""));
  accept_failures({{kStale, "2027-01-31"}, {kLost, "2099-01-01"}}, "2027-02-01", late);
  EXPECT_EQ(late.worst_open_failure(), SeedVerdict::kViolation);
  EXPECT_THAT(late.notes, ElementsAre(HasSubstr("only until 2027-01-31"),
                                      HasSubstr("lost-write is accepted, but matches no")));
}

TEST_F(Nights, AnAcceptanceDoesNotCoverAReturn) {
  play(night_with({kStale}));
  play(night_with({}), retest_with({9, 20}, 20));
  play(night_with({kStale}));
  accept_failures({{kStale, "2099-01-01"}}, "2027-01-01", last);
  EXPECT_EQ(last.worst_open_failure(), SeedVerdict::kViolation);
}

TEST(Acceptances, CommentsAndBlanksAreLeftOut) {
  for (const char* text : {"# a\na/b 2027-01-31 why\n\nc/d\t2028-02-29",
                           "# a\n a/b 2027-01-31\nc/d 2028-02-29 # why\n"}) {
    const auto read = parse_acceptances(text, "file");
    ASSERT_TRUE(read) << text;
    ASSERT_EQ(read.value().size(), 2U);
    EXPECT_EQ(read.value()[0].identity + " " + read.value()[1].until, "a/b 2028-02-29");
  }
}

TEST(Acceptances, AMistakeHasItsLineAndCause) {
  const auto problem = [](std::string_view text) {
    return parse_acceptances(text, "file").problem().text();
  };
  EXPECT_THAT(problem("\na/b\n"), HasSubstr("file:2: the last day is missing"));
  EXPECT_THAT(problem("a/b 2027-02-29"), HasSubstr("\"2027-02-29\" is no date"));
  EXPECT_THAT(problem("a/b 31.01.2027"), HasSubstr("is no date"));
  EXPECT_THAT(problem("2027-01-31 a/b"), HasSubstr("is no identity"));
}

}  // namespace
}  // namespace plumbline::reports
