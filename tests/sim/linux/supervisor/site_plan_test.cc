#include "sim/linux/threads/site_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

namespace plumbline::supervisor {
namespace {

constexpr Nanos kOneMillisecond = 1'000'000;
constexpr auto kSync = symbols::Site::Kind::kSync;

struct Switched {
  std::vector<std::uint32_t> ids;
  std::set<Wave::Strategy> strategies;
  std::int64_t visits = 0;
  Nanos held = 0;
  Nanos ended = 0;
};

// One thread passes 50 sites, and then makes a call that takes `pause`. A hold
// may take no time, so that two runs have the same clock.
Switched run_rounds(const sim::PreemptionOrder& order, int rounds, Nanos pause, bool holds = true) {
  SitePlan plan;
  plan.follow(order, 0);
  Switched all;
  std::vector<std::int64_t> visits(50);
  for (int round = 0; round < rounds; ++round) {
    plan.advance(all.ended += pause, /*has_made_call=*/true);
    if (plan.renew_wave()) std::ranges::fill(visits, 0);
    const Wave wave = plan.wave();
    all.strategies.insert(wave.strategy());
    for (std::uint64_t site = 0; site < visits.size(); ++site) {
      if (!wave.has(kSync, site, 1'000) || !plan.keeps(wave, kSync, site, visits[site], 1))
        continue;
      plan.charge(1);
      ++all.visits;
      const std::optional<SitePlan::Switch> change = plan.visit(wave, site, visits[site]++);
      if (!change) continue;
      all.ids.push_back(change->id);
      all.held += change->hold;
      if (holds) plan.advance(all.ended += change->hold, /*has_made_call=*/false);
    }
  }
  return all;
}

TEST(SitePlan, AServerMixesTheStrategiesWithinItsBudgets) {
  const Switched all = run_rounds({.seed = 1, .steps_per_second = 1'000}, 30'000, kOneMillisecond);
  const std::int64_t earned = all.ended / kOneMillisecond + 2'000;
  EXPECT_EQ(all.strategies.size(), 3U);
  EXPECT_LE(all.visits, earned);
  EXPECT_GE(all.visits, earned / 4);
  EXPECT_LE(all.held, all.ended / 2 + 1'600 * kOneMillisecond);
}

TEST(SitePlan, ATestEarnsWithItsCallsAndIsHeldBriefly) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    const sim::PreemptionOrder order{seed, 12'000, {}, /*earns_by_calls=*/true};
    const Switched all = run_rounds(order, 10'000, 0);
    EXPECT_GT(all.strategies.size(), 1U) << seed;
    EXPECT_LE(all.held, 640 * kOneMillisecond);
  }
}

TEST(SitePlan, ARemovedSwitchLeavesTheOthers) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    sim::PreemptionOrder order{seed, 12'000, {}, /*earns_by_calls=*/true};
    std::vector<std::uint32_t> ids = run_rounds(order, 500, kOneMillisecond, /*holds=*/false).ids;
    ASSERT_FALSE(ids.empty());
    order.spared = {ids.front()};
    ids.erase(ids.begin());
    EXPECT_EQ(run_rounds(order, 500, kOneMillisecond, /*holds=*/false).ids, ids) << seed;
  }
}

TEST(SitePlan, OnlyLargeProgramsHaveSparseDelays) {
  const auto fewest_of_thousand = [](std::uint64_t code_bytes) {
    int fewest = 1'000;
    for (std::uint64_t key = 0; key < 200; ++key) {
      int count = 0;
      for (std::uint64_t site = 0; site < 1'000; ++site)
        count += Wave(key).has(kSync, site, code_bytes) ? 1 : 0;
      fewest = std::min(fewest, count);
    }
    return fewest;
  };
  EXPECT_GT(fewest_of_thousand(1'000), 40);
  EXPECT_LT(fewest_of_thousand(1'000'000), 20);
}

}  // namespace
}  // namespace plumbline::supervisor
