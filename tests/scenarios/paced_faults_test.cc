#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/swarm/episodes.h"

namespace plumbline::scenarios {
namespace {

Scenario without_faults(std::int64_t nodes) {
  Scenario scenario{.name = "paced", .duration_ms = 90'000, .quiet_ms = 60'000};
  scenario.cluster.nodes = nodes;
  scenario.workloads = {{.kind = "set", .clients = 5}};
  return scenario;
}

Scenario paced(std::int64_t nodes, const std::vector<Fault>& kinds, std::uint64_t seed) {
  Pacing pacing = default_pacing(without_faults(nodes), kinds.size());
  pacing.await_recovery_ms = pacing.await_failover_ms = 60'000;
  return with_paced_faults(without_faults(nodes), kinds, pacing, true, seed);
}

TEST(PacedFaults, AreValidAndHaveEachKind) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    const auto nodes = static_cast<std::int64_t>(1 + seed % 6);
    std::vector<Fault> kinds;
    for (const FaultShape& shape : fault_shapes()) {
      if (shape.has(FaultShape::kOnProcesses | FaultShape::kOnHosts) && nodes >= shape.nodes_min())
        kinds.push_back({.kind = shape.kind});
    }
    const Scenario drawn = paced(nodes, kinds, seed);
    ASSERT_EQ(problem_of(drawn), "") << seed;
    std::set<FaultKind> seen;
    for (const Fault& fault : drawn.faults) seen.insert(fault.kind);
    ASSERT_EQ(seen.size(), kinds.size()) << seed;
  }
}

TEST(PacedFaults, BeginWithAFailoverAndThenVary) {
  const std::vector<Fault> kinds = {
      {.kind = FaultKind::kKill}, {.kind = FaultKind::kPause}, {.kind = FaultKind::kPartition}};
  int overlaps = 0;
  int quick = 0;
  std::set<std::pair<FaultKind, std::uint32_t>> targets;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const std::vector<Fault> faults = paced(5, kinds, seed).faults;
    ASSERT_TRUE(faults[0].kind == FaultKind::kPartition && faults[0].at_leader &&
                faults[0].await_failover_ms);
    int kills = 0;  // since the cluster has last recovered
    for (const Fault& fault : faults) {
      kills = (fault.await_recovery_ms ? 0 : kills) + (fault.kind == FaultKind::kKill ? 1 : 0);
      ASSERT_LE(kills, 1) << seed;
      ASSERT_LE(fault.nodes.size(), 2U) << seed;
      overlaps += fault.await_recovery_ms ? 0 : 1;
      quick += fault.duration < milliseconds(400) ? 1 : 0;
      if (!fault.at_leader) targets.emplace(fault.kind, fault.nodes.front());
    }
  }
  EXPECT_GT(overlaps, 17);
  EXPECT_GT(quick, 17);
  EXPECT_EQ(targets.size(), 15U);
}

TEST(OccasionalFaults, AreValidAndEndWithALossOfPowerOrWithoutAnyRestart) {
  using enum FaultKind;
  Scenario suite = without_faults(3);
  suite.swarm = Swarm{.kinds = {kKill, kPause}};
  Pacing pacing = default_pacing(suite, 2);
  pacing.await_effect_ms = 15'000;
  suite.program = {.command = {"server.sh"}};
  suite.program->server = {.pacing = pacing,
                           .occasional_faults = {kDiskSyncError, kDiskFull, kDiskSlow, kClockStep}};
  std::map<FaultKind, int> endings;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    KeyedRandom random(seed);
    const Scenario drawn = draw_for_server(suite, random);
    ASSERT_EQ(problem_of(drawn), "") << seed;
    for (const Fault& fault : drawn.faults) {
      ASSERT_EQ(fault.await_effect_ms.has_value(), fails_calls(fault.kind)) << seed;
      ASSERT_EQ(fault.amount < 0, fault.kind == kClockStep) << seed;
    }
    ++endings[drawn.faults.back().kind];
  }
  EXPECT_EQ(endings[kDiskSyncError], 0);
  EXPECT_GT(endings[kKill] + endings[kPause], 10) << "seeds without an occasional fault";
  for (const FaultKind kind : {kPowerLoss, kDiskFull, kClockStep})
    EXPECT_GT(endings[kind], 10) << name_of(kind);
}

TEST(OccasionalFaults, CrashesAtCallsComeInTheirShareOfSeedsAndMoveNoOtherFault) {
  using enum FaultKind;
  Scenario plain = without_faults(3);
  plain.swarm = Swarm{.kinds = {kKill, kPause}};
  plain.program = {.command = {"server.sh"}};
  plain.program->server = {.pacing = default_pacing(plain, 2), .occasional_faults = {kDiskFull}};
  Scenario suite = plain;
  suite.program->server->occasional_faults.push_back(kCrashAtCall);
  std::map<std::string, std::set<std::uint64_t>> seeds;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    KeyedRandom random(seed);
    Scenario drawn = draw_for_server(suite, random);
    ASSERT_EQ(problem_of(drawn), "") << seed;
    std::erase_if(drawn.faults, [&](const Fault& fault) {
      if (fault.kind == kCrashAtCall) seeds[fault.only].insert(seed);
      return fault.kind == kCrashAtCall;
    });
    KeyedRandom again(seed);
    ASSERT_EQ(drawn.faults, draw_for_server(plain, again).faults) << seed;
  }
  EXPECT_EQ(seeds[kInFirstStart], (std::set<std::uint64_t>{4, 11, 18, 25, 32, 47}));
  EXPECT_EQ(seeds[kInRecovery].size(), 20U);
  EXPECT_EQ(seeds[""].size(), 30U);
}

Scenario default_server() {
  Scenario suite = without_faults(3);
  suite.clock = {0, 0};
  suite.swarm = Swarm{.kinds = {FaultKind::kKill, FaultKind::kPause}};
  suite.program = {.command = {"server.sh"}};
  suite.program->server = {.pacing = default_pacing(suite, 2),
                           .occasional_faults = {FaultKind::kCrashAtCall}};
  return suite;
}

Scenario drawn_by(std::uint64_t seed, const Scenario& suite) {
  KeyedRandom random(seed);
  return draw_for_server(suite, random);
}

TEST(SharedBoot, OneSeedInEightOfEachShardAndScenarioCrashesItsOwnBoot) {
  const Scenario suite = default_server();
  for (const std::uint64_t parts : {2, 3, 4, 5, 6, 7, 8}) {
    std::map<std::uint64_t, int> own_boots;
    for (std::uint64_t seed = 1; seed <= 64 * parts; ++seed) {
      const Scenario drawn = drawn_by(seed, suite);
      ASSERT_NE(drawn.on_hosts().shares_boot, std::ranges::any_of(drawn.faults, is_of_first_start));
      own_boots[seed % parts] += drawn.on_hosts().shares_boot ? 0 : 1;
    }
    for (const auto& [part, count] : own_boots) EXPECT_EQ(count, 8) << part << " of " << parts;
  }
}

TEST(SharedBoot, TheSeedsThatBootAnewTakeTheCallsOfAStartInTurn) {
  for (std::int64_t amount = 0; const std::uint64_t seed : {4, 11, 18, 25, 32, 47, 54, 61, 68})
    EXPECT_EQ(drawn_by(seed, default_server()).faults.front().amount, --amount) << seed;
}

TEST(SharedBoot, IsNotDrawnIfSomethingActsBeforeTheServersAreReady) {
  std::vector<Scenario> suites(6, default_server());
  suites[0].clock.drift_ppm_max = 100;
  suites[1].clock.offset_ms_max = 100;
  suites[2].disk.capacity_kib = 1'000;
  suites[3].swarm->kinds = {FaultKind::kCrashAtCall};
  suites[4] = drawn_by(4, suites[4]);
  suites[5].program->server->crash.emplace();
  for (const Scenario& suite : suites) EXPECT_FALSE(drawn_by(1, suite).on_hosts().shares_boot);
  Scenario calm = default_server();
  calm.swarm.reset();
  EXPECT_TRUE(drawn_by(1, calm).on_hosts().shares_boot);
  EXPECT_FALSE(drawn_by(4, calm).on_hosts().shares_boot);
  suites[4].program->server->shares_boot = true;
  EXPECT_TRUE(problem_of(suites[4]).starts_with("/program/server/shares_boot: "));
}

TEST(SharedBoot, AbsentMembersAreNotWrittenAndOthersAreReadBack) {
  const std::string text = to_json(default_server());
  EXPECT_FALSE(text.contains("shares_boot") || text.contains("poll_interval_ms"));
  Scenario drawn = drawn_by(1, default_server());
  drawn.program->server->poll_interval_ms = 0;
  EXPECT_EQ(parse_scenario(to_json(drawn), "drawn")->on_hosts(), drawn.on_hosts());
}

}  // namespace
}  // namespace plumbline::scenarios
