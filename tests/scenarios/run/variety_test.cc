// What a swarm with `variety_ppm` draws, and what the clients then do.

#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <map>
#include <set>

#include "scenarios/cluster/moments.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/swarm/swarm.h"
#include "scenarios/swarm/swarm_variety.h"
#include "tests/scenarios/run/small_run.h"

namespace plumbline::scenarios {
namespace {

Scenario with_all_variety(Scenario scenario, std::uint64_t seed,
                          const System& system = map_only().first()) {
  KeyedRandom random(seed);
  add_variety(scenario, system, 1'000'000, random);
  return scenario;
}

TEST(Variety, SizesSpreadOverAllMagnitudesOfTheirRange) {
  System system{.name = "paged"};
  system.options = {{"page", "", 0, {0, 1 << 20}, Range{1, 4'096}}};
  std::multiset<std::int64_t> sizes;
  for (std::uint64_t seed = 0; seed < 200; ++seed)
    sizes.insert(with_all_variety({}, seed, system).option("page"));
  EXPECT_EQ(*sizes.begin(), 1);
  EXPECT_GE(sizes.count(1), 10U);
  EXPECT_GT(*sizes.rbegin(), 2'048);
  EXPECT_LE(*sizes.rbegin(), 4'096);
}

TEST(Variety, UnevenPaddingsReachEachMagnitude) {
  std::map<int, int> by_magnitude;
  for (std::uint64_t bits = 0; bits < 1'200; ++bits)
    ++by_magnitude[std::bit_width(Padding{4'095, true}.size_for(bits))];
  EXPECT_EQ(by_magnitude.rbegin()->first, 12);
  for (int magnitude = 1; magnitude <= 12; ++magnitude) EXPECT_GT(by_magnitude[magnitude], 50);
}

TEST(Variety, SomeSeedsHaveOneCrowdedWorkloadOrManyFaultsOfFewKinds) {
  Scenario scenario = small_scenario();
  scenario.faults.clear();
  for (WorkloadSpec& spec : scenario.workloads) spec.keys = {2, 20};
  scenario.swarm = {.count = {2, 14}, .squeeze_ppm = 0, .moments = 0, .variety_ppm = 1'000'000};
  int long_faults = 0;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    KeyedRandom random(seed);
    const Scenario drawn = draw(scenario, random);
    const WorkloadSpec crowd =
        std::ranges::max(drawn.workloads, {}, [](const auto& spec) { return spec.clients.low; });
    EXPECT_GE(crowd.clients.low, 6);
    EXPECT_EQ(crowd.keys, 2);
    std::multiset<FaultKind> kinds;
    for (const Fault& one : drawn.faults) {
      const bool is_extra = needs_moments(one) || one.kind == FaultKind::kDiskCallError;
      if (!is_extra) kinds.insert(one.kind);
    }
    EXPECT_LE(std::set(kinds.begin(), kinds.end()).size(), 4U);
    const bool has_one_long_fault =
        drawn.faults.size() == 1 && drawn.faults[0].duration > seconds(15);
    long_faults += has_one_long_fault ? 1 : 0;
    const bool must_spare_majority = std::ranges::all_of(kinds, may_cost_the_node);
    EXPECT_TRUE(kinds.size() >= 4 || has_one_long_fault || must_spare_majority) << seed;
  }
  EXPECT_GT(long_faults, 0);
}

TEST(Variety, ADrawnScenarioIsAGoodFile) {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    const Scenario drawn = with_all_variety(small_scenario(), seed);
    const auto read = parse_scenario(to_json(drawn), "drawn");
    ASSERT_TRUE(read.ok()) << read.error().detail;
    EXPECT_EQ(read->workloads, drawn.workloads);
    EXPECT_EQ(read->cluster, drawn.cluster);
  }
}

TEST(Variety, ClientsKeepAllServersIfOneMayNotReturn) {
  Scenario scenario = small_scenario();
  EXPECT_TRUE(with_all_variety(scenario, 1).workloads.front().servers_reached);
  scenario.faults.front().stays = true;
  EXPECT_FALSE(with_all_variety(scenario, 1).workloads.front().servers_reached);
}

TEST(Variety, EachClientIsServedThroughTheOneServerThatItReaches) {
  RunRequest request = small_request();
  request.scenario.strict = true;
  for (WorkloadSpec& spec : request.scenario.workloads) spec.servers_reached = 1;
  SimRun whole(request);
  whole.run();
  const RunResult result = whole.judge();
  EXPECT_EQ(result.verdict, RunVerdict::kPass) << result.sentence;
  std::map<NodeId, std::set<NodeId>> servers_by_client;
  for (const sim::Request& one : whole.cluster().simulation().ledger().requests()) {
    if (one.answer == marks::Answer::kServed) servers_by_client[one.client].insert(one.server);
  }
  EXPECT_EQ(servers_by_client.size(), 5U);
  for (const auto& [client, servers] : servers_by_client) EXPECT_EQ(servers.size(), 1U);
}

}  // namespace
}  // namespace plumbline::scenarios
