#include "scenarios/run/stuck.h"

#include <gtest/gtest.h>

#include "scenarios/run/sim_run.h"

namespace plumbline::scenarios {
namespace {

TEST(Stuck, NodesAndNumbersDoNotCount) {
  EXPECT_EQ(without_particulars("n2 has applied 7, not 19"), "a node has applied N, not N");
  EXPECT_EQ(without_particulars("n12 is down: cannot read log/0003"),
            "a node is down: cannot read N");
}

TEST(Stuck, AnOwnConditionForRecoveryIsNamed) {
  const System system{.name = "idle",
                      .make_node = [](const NodeContext&) { return std::make_unique<Node>(); },
                      .recovered = [](const View&) { return false; }};
  SimRun run({.system = &system});
  run.run();
  const RunResult result = run.judge();
  EXPECT_EQ(result.stuck, "the system's condition for recovery does not hold");
  EXPECT_NE(result.sentence.find(result.stuck), std::string::npos) << result.sentence;
}

TEST(Vacuous, ARunWithOnlyImpossibleFaultsNamesThem) {
  RunResult result;
  result.functions["read"].ok = 1;
  result.faults[FaultKind::kLeaderHunt].drawn = 2;
  result.faults_impossible = {FaultKind::kLeaderHunt};
  EXPECT_EQ(vacuous(result), "no fault struck, because this cluster cannot make leader-hunt");
}

}  // namespace
}  // namespace plumbline::scenarios
