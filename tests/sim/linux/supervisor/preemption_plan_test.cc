#include "sim/linux/threads/preemption_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <vector>

namespace plumbline::supervisor {
namespace {

constexpr Nanos kMillisecond = 1'000'000;
constexpr Nanos kRunTime = 100'000 * kMillisecond;

struct Walked {
  std::map<std::uint64_t, std::vector<std::uint32_t>> ids;  // by site
  std::int64_t steps = 0;
  Nanos held = 0;
};

// Each site is visited once in as many milliseconds as its number says.
Walked walk_from(const std::vector<std::uint64_t>& sites, std::int64_t steps_per_second) {
  PreemptionPlan plan;
  plan.follow({.seed = 1, .steps_per_second = steps_per_second}, 0);
  Walked walked;
  for (Nanos now = 0; now < kRunTime; now += kMillisecond) {
    for (const std::uint64_t site : sites) {
      if (now / kMillisecond % site != 0) continue;
      const std::optional<Walk> walk = plan.visit(site, now);
      if (!walk) continue;
      plan.charge(*walk, walk->moves(), /*has_arrived=*/true);
      walked.ids[site].push_back(walk->id());
      walked.steps += walk->moves();
      walked.held += walk->hold();
    }
  }
  return walked;
}

TEST(PreemptionPlan, StepsStayWithinTheBudgetAndUseMostOfIt) {
  const Walked walked = walk_from({1, 2, 3, 4, 5, 6, 7, 8, 9}, 1'000);
  EXPECT_LE(walked.steps, 102'000 + 8'192);  // the last walk may overdraw it
  EXPECT_GE(walked.steps, 70'000);
}

TEST(PreemptionPlan, HoldsTakeAtMostHalfOfTheTime) {
  const Walked walked = walk_from({1, 2, 3, 4, 5, 6, 7, 8, 9}, 1'000'000);
  EXPECT_LE(walked.held, (kRunTime + PreemptionPlan::kHeadStart) / 2 + 128 * kMillisecond);
  EXPECT_GE(walked.held, kRunTime / 3);
}

TEST(PreemptionPlan, ASiteThatIsFiftyTimesRarerGetsAboutAsManyWalks) {
  const Walked walked = walk_from({1, 50}, 1'000);
  EXPECT_GT(2 * walked.ids.at(50).size(), walked.ids.at(1).size());
}

TEST(PreemptionPlan, TheWalksOfASiteDoNotDependOnOtherSites) {
  const std::vector<std::uint32_t> alone = walk_from({7}, 1'000).ids.at(7);
  const std::vector<std::uint32_t> among_others = walk_from({1, 2, 7}, 1'000).ids.at(7);
  ASSERT_LT(among_others.size(), alone.size());
  EXPECT_TRUE(std::equal(among_others.begin(), among_others.end(), alone.begin()));
}

TEST(PreemptionPlan, TheLastPartOfATestThatTakesNoTimeStillHasWalks) {
  PreemptionPlan plan;
  plan.follow({.seed = 3, .steps_per_second = 12'000, .earns_by_calls = true}, 0);
  int late_walks = 0;
  Nanos held = 0;
  for (std::uint64_t site = 0; site < 10'000; ++site) {
    const std::optional<Walk> walk = plan.visit(site, 0);
    if (!walk) continue;
    plan.charge(*walk, walk->moves(), /*has_arrived=*/true);
    held += walk->hold();
    late_walks += site >= 9'000 ? 1 : 0;
  }
  EXPECT_GE(late_walks, 10);
  EXPECT_LE(held, 6'000 * kMillisecond);
}

TEST(PreemptionPlan, AFewWalksGoFar) {
  int far = 0;
  for (std::uint64_t key = 0; key < 1'000; ++key) far += Walk(0, key).moves() > 2'000 ? 1 : 0;
  EXPECT_GT(far, 0);
  EXPECT_LT(far, 50);
}

}  // namespace
}  // namespace plumbline::supervisor
