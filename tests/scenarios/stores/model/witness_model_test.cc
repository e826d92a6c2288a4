#include <gtest/gtest.h>

#include <string>

#include "nodes/raft/invariant_names.h"
#include "scenarios/stores/model/cores.h"
#include "scenarios/stores/model/engine.h"
#include "scenarios/stores/model/witness_group.h"

namespace plumbline::model {
namespace {

Exploration explore_witness(const std::string& scope) {
  const Core& core = *find_core("witness");
  return explore(*core.model(*core.parse(scope)), {.jobs = 2}, [](const Progress&) {});
}

WitnessGroup::Nodes only_node(WitnessGroup::Number number) {
  return WitnessGroup::Nodes().set(number);
}

TEST(WitnessModel, SmallScopesAreExhausted) {
  for (const std::string& scope : find_core("witness")->small_scopes) {
    const Exploration explored = explore_witness(scope);
    EXPECT_EQ(explored.end, End::kExhausted) << scope;
    EXPECT_GT(explored.states, 100U) << scope;
  }
}

TEST(WitnessModel, UnseenLossLosesAWrite) {
  EXPECT_EQ(
      explore_witness("elections=1 writes=1 copies=1 losses=1 unseen=1").finding.value().property,
      raft::invariant::kLeaderCompleteness);
}

TEST(WitnessModel, ForgottenVoteElectsASecondLeaderUnlessTheFirstAnswers) {
  for (const WitnessGroup::Number answers : {1U, 2U}) {
    WitnessGroup group(/*leader=*/3, /*old=*/0);
    group.copy_disk();
    group.campaign(1, only_node(3));
    group.lose_disk(only_node(answers));
    group.campaign(2, only_node(3));
    EXPECT_EQ(group.finding().value_or(Finding()).property,
              answers == 1 ? "" : raft::invariant::kElectionSafety);
  }
}

TEST(WitnessModel, LastOldNodeReturnsEmptyAsANewVoter) {
  WitnessGroup group(/*leader=*/1, /*old=*/1);
  EXPECT_EQ(group.node(1).core().configuration().protocol, raft::kFirstProtocol);
  group.lose_disk(only_node(2));
  group.heal();
  EXPECT_FALSE(group.finding());
  EXPECT_EQ(group.node(3).core().configuration().voters,
            (raft::Voters{ReplicaId(1), ReplicaId(2), ReplicaId(4)}));
}

}  // namespace
}  // namespace plumbline::model
