#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "nodes/raft/invariant_names.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/stores/invariants/quorum_trial.h"
#include "scenarios/stores/raft/planned_cost.h"
#include "tests/scenarios/run/small_run.h"

namespace plumbline::scenarios {
namespace {

raft::Raft new_core(std::uint32_t self, std::uint32_t voters) {
  raft::Configuration configuration;
  for (std::uint32_t id = 1; id <= voters; ++id) configuration.voters.push_back(ReplicaId(id));
  raft::Options options;
  options.self = ReplicaId(self);
  return {options, raft::Raft::bootstrap(configuration), Instant()};
}

raft::Raft never_voting(const raft::Raft& core) {
  raft::Raft::Volatile state = core.volatile_state();
  state.promised_until = Instant::never();
  return {core.options(), core.persistent(), state};
}

raft::Raft lone_leader() {
  raft::Raft core = new_core(1, 1);
  trace::NullSink silent;
  const Instant now = core.next_deadline();
  core.step(now, raft::DeadlineReached{}, silent);
  core.step(now, raft::Synced{core.volatile_state().durability.issued()}, silent);
  return core;
}

raft::Raft follower_in(Term term, const raft::Raft& core) {
  raft::Raft::Persistent stored = core.persistent();
  stored.hard_state.term = term;
  raft::Raft::Volatile state = core.volatile_state();
  state.role = raft::Follower();
  return {core.options(), stored, state};
}

TEST(QuorumTrial, TwoOfThreeCommit) { EXPECT_FALSE(try_quorum({new_core(1, 3), new_core(3, 3)})); }

TEST(QuorumTrial, TwoOfFourNeedNotCommit) {
  EXPECT_FALSE(try_quorum({new_core(1, 4), new_core(3, 4)}));
}

TEST(QuorumTrial, AQuorumThatElectsNoLeaderIsReported) {
  const auto broken = try_quorum({never_voting(new_core(1, 3)), never_voting(new_core(3, 3))});
  ASSERT_TRUE(broken);
  EXPECT_STREQ(broken->invariant, raft::invariant::kQuorumCommits);
  EXPECT_THAT(broken->detail, testing::HasSubstr("r1, r3, a quorum"));
}

TEST(PlannedCost, AnElectionWithoutARequestIsReported) {
  const raft::Raft leader = lone_leader();
  PlannedCost cost;
  EXPECT_FALSE(cost.observe({}, leader));
  EXPECT_THAT(cost.observe({}, follower_in(leader.term().next(), leader)).value_or(""),
              testing::HasSubstr("was not asked to hand over"));
}

TEST(PlannedCost, MoreThanHalfATimeoutWithoutALeaderIsReported) {
  const raft::Raft leader = lone_leader();
  const raft::Raft follower = follower_in(leader.term(), leader);
  PlannedCost cost;
  EXPECT_FALSE(cost.observe({}, leader));
  EXPECT_FALSE(cost.observe({}, follower));
  EXPECT_FALSE(cost.observe(TrueTime{} + milliseconds(75), follower));
  EXPECT_THAT(cost.observe(TrueTime{} + milliseconds(76), follower).value_or(""),
              testing::HasSubstr("no leader for more than 75 ms"));
}

// Runs two seeds of each scenario, and returns how often the probe was reached.
std::uint64_t run_suite(const std::string& suite, const std::string& probe) {
  std::uint64_t reached = 0;
  for (const auto& file :
       std::filesystem::directory_iterator("../../../scenarios/suites/" + suite)) {
    const Result<Scenario> scenario = load_scenario(file.path().string());
    EXPECT_TRUE(scenario.ok()) << file.path();
    if (!scenario) continue;
    for (const std::uint64_t seed : {1U, 2U}) {
      RunResult result = run(draw_request(map_only(), *scenario, seed));
      EXPECT_EQ(result.verdict, RunVerdict::kPass) << scenario->name << ": " << result.sentence;
      reached += result.probes[probe];
    }
  }
  return reached;
}

TEST(Operators, ChangeMembersDuringFaults) {
  EXPECT_GT(run_suite("raft-operators", "raft.joint_configuration"), 0U);
}

TEST(Operators, StayWithinTheLimitsWithoutFaults) {
  EXPECT_EQ(run_suite("raft-planned", "run.planned_cost_limited"), 4U);
}

TEST(Operators, TransferLeadershipDuringReads) {
  EXPECT_GT(run_suite("raft-reads", "raft.transfer_told"), 0U);
}

}  // namespace
}  // namespace plumbline::scenarios
