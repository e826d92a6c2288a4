#include "scenarios/swarm/service_faults.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/swarm/episodes.h"

namespace plumbline::scenarios {
namespace {

Scenario draw_for_four_services(std::vector<std::uint32_t> spared, std::uint64_t seed,
                                std::vector<std::uint32_t> without_files = {},
                                std::vector<std::uint32_t> upgraded = {}) {
  using enum FaultKind;
  Scenario scenario{.name = "services", .duration_ms = 80'000, .quiet_ms = 60'000};
  scenario.cluster.nodes = 4;
  scenario.workloads = {{.kind = "commands", .clients = 2}};
  scenario.swarm = {.kinds = {kPartition, kKill, kPause, kPowerLoss, kPowerLossAll}};
  scenario.program = {.command = {"compose.json"}, .node_names = {"app", "cache", "db", "tests"}};
  scenario.program->server = {.pacing = default_pacing(scenario, 5),
                              .occasional_faults = {kDiskFull, kClockStep, kCrashAtCall},
                              .is_compose = true,
                              .spared = std::move(spared),
                              .without_files = std::move(without_files),
                              .upgraded = std::move(upgraded)};
  scenario.program->server->pacing->await_recovery_ms = 60'000;
  if (!scenario.program->server->upgraded.empty()) scenario.swarm->kinds.push_back(kUpgrade);
  KeyedRandom random(seed);
  return draw_for_server(scenario, random);
}

TEST(ServiceFaults, HitAnyExposedServicesAndEachHasLongOutages) {
  std::set<std::set<std::uint32_t>> killed;
  std::map<std::uint32_t, int> long_outages;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const Scenario drawn = draw_for_four_services({4}, seed);
    ASSERT_EQ(problem_of(drawn), "") << seed;
    for (const Fault& fault : drawn.faults) {
      ASSERT_FALSE(fault.nodes.empty()) << seed;
      ASSERT_EQ(std::ranges::count(fault.nodes, 4), 0) << seed;
      ASSERT_NE(fault.only, kInFirstStart) << seed;
      if (fault.kind == FaultKind::kKill) killed.emplace(fault.nodes.begin(), fault.nodes.end());
      if (fault.duration > seconds(15)) ++long_outages[fault.nodes.front()];
      ASSERT_TRUE(!fault.trigger || fault.trigger->at_own_node) << seed;
    }
  }
  EXPECT_EQ(killed.size(), 7U);
  for (const std::uint32_t node : {1, 2, 3}) EXPECT_NEAR(long_outages[node], 44, 12) << node;
}

TEST(ServiceFaults, HitOnlyOneServiceInEveryThirdSeed) {
  for (const std::uint32_t node : {1, 2, 3}) {
    for (const Fault& fault : draw_for_four_services({4}, 3 * node - 1).faults)
      EXPECT_EQ(fault.nodes, std::vector{node});
  }
}

TEST(ServiceFaults, LeaveTheDisksOfServicesWithoutFilesAlone) {
  std::set<std::uint32_t> full;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    for (const Fault& fault : draw_for_four_services({4}, seed, {1, 2}).faults) {
      if (fault.kind == FaultKind::kDiskFull) full.insert(fault.nodes.front());
    }
    for (const Fault& fault : draw_for_four_services({4}, seed, {1, 2, 3}).faults)
      ASSERT_NE(fault.kind, FaultKind::kDiskFull) << seed;
  }
  EXPECT_EQ(full, std::set<std::uint32_t>{3});
}

TEST(ServiceFaults, LetNoOtherOutageOverlapAStepOfAnUpgrade) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const Scenario drawn = draw_for_four_services({4}, seed, {}, {3, 1});
    ASSERT_EQ(problem_of(drawn), "") << seed;
    ASSERT_TRUE(std::ranges::contains(drawn.faults, FaultKind::kUpgrade, &Fault::kind)) << seed;
    for (const Fault& step : drawn.faults) {
      if (step.kind != FaultKind::kUpgrade) continue;
      for (const Fault& other : drawn.faults) {
        ASSERT_TRUE(other.id == step.id || other.at >= step.at + step.duration ||
                    other.at + other.duration <= step.at)
            << seed;
      }
    }
  }
}

TEST(ServiceFaults, AreOnlyThoseOfTheNetworkIfAllAreSpared) {
  const std::vector<Fault> faults = draw_for_four_services({1, 2, 3, 4}, 1).faults;
  ASSERT_FALSE(faults.empty());
  for (const Fault& fault : faults) EXPECT_EQ(fault.kind, FaultKind::kPartition);
}

}  // namespace
}  // namespace plumbline::scenarios
