#include <gtest/gtest.h>

#include <string>

#include "scenarios/campaign/seed_job.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/stores/etcd/mvcc_system.h"

namespace plumbline::scenarios {
namespace {

RunResult run_file(const std::string& name, std::uint64_t seed) {
  const Systems systems("plumbline", {mvcc_system()});
  Scenario scenario = *load_scenario("../../../../scenarios/suites/" + name + ".json");
  EXPECT_TRUE(systems.complete(scenario, scenario.name).ok());
  SimRun run(draw_request(systems, scenario, seed));
  run.run();
  return run.judge();
}

TEST(MvccSuite, WorkloadsChooseTheModelOfTheHistory) {
  EXPECT_EQ(run_file("mvcc/mvcc-keys", 1).checked.model, "mvcc");
  EXPECT_EQ(run_file("mvcc-lock/mvcc-lock", 1).checked.model, "leased-lock");
}

TEST(MvccSuite, TwoClientsBelieveThatTheyHoldALock) {
  const RunResult result = run_file("control/believed-lock", 1);
  EXPECT_EQ(result.verdict, RunVerdict::kViolation);
  EXPECT_EQ(result.property, "belief-of-exclusion");
}

}  // namespace
}  // namespace plumbline::scenarios
