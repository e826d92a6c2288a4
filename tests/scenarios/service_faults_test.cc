#include "scenarios/swarm/service_faults.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/swarm/episodes.h"

namespace plumbline::scenarios {
namespace {

Scenario draw_for_four_services(std::vector<std::uint32_t> spared, std::uint64_t seed) {
  using enum FaultKind;
  Scenario scenario{.name = "services", .duration_ms = 80'000, .quiet_ms = 60'000};
  scenario.cluster.nodes = 4;
  scenario.workloads = {{.kind = "commands", .clients = 2}};
  scenario.swarm = {.kinds = {kPartition, kKill, kPause, kPowerLoss, kPowerLossAll}};
  scenario.program = {.command = {"compose.json"}, .node_names = {"app", "cache", "db", "tests"}};
  scenario.program->server = {.pacing = default_pacing(scenario, 5),
                              .occasional_faults = {kDiskFull, kClockStep, kCrashAtCall},
                              .is_compose = true,
                              .spared = std::move(spared)};
  KeyedRandom random(seed);
  return draw_for_server(scenario, random);
}

TEST(ServiceFaults, HitAnyExposedServicesAndSometimesLast) {
  std::set<std::set<std::uint32_t>> killed;
  int long_outages = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const Scenario drawn = draw_for_four_services({4}, seed);
    ASSERT_EQ(problem_of(drawn), "") << seed;
    for (const Fault& fault : drawn.faults) {
      ASSERT_FALSE(fault.nodes.empty()) << seed;
      ASSERT_EQ(std::ranges::count(fault.nodes, 4), 0) << seed;
      ASSERT_NE(fault.only, kInFirstStart) << seed;
      if (fault.kind == FaultKind::kKill) killed.emplace(fault.nodes.begin(), fault.nodes.end());
      long_outages += fault.duration > seconds(15) ? 1 : 0;
    }
  }
  EXPECT_EQ(killed.size(), 7U);
  EXPECT_GT(long_outages, 40);
  EXPECT_LT(long_outages, 100);
}

TEST(ServiceFaults, AreOnlyThoseOfTheNetworkIfAllAreSpared) {
  const std::vector<Fault> faults = draw_for_four_services({1, 2, 3, 4}, 1).faults;
  ASSERT_FALSE(faults.empty());
  for (const Fault& fault : faults) EXPECT_EQ(fault.kind, FaultKind::kPartition);
}

}  // namespace
}  // namespace plumbline::scenarios
