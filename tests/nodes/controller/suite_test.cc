#include <gtest/gtest.h>

#include <string>

#include "scenarios/campaign/seed_job.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/stores/controller/controller_system.h"

namespace plumbline::scenarios {
namespace {

RunResult run_first_seed(const std::string& name) {
  const Systems systems("plumbline", {controller_system()});
  Result<Scenario> scenario = load_scenario("../../../scenarios/suites/" + name + ".json");
  PLUMB_ASSERT(scenario.ok(), scenario.error().detail);
  const Status known = systems.complete(*scenario, scenario->name);
  PLUMB_ASSERT(known.ok(), known.error().detail);
  const RunRequest request = draw_request(systems, *scenario, 1);
  SimRun run(request);
  run.run();
  return run.judge();
}

// R-plum-45
TEST(ControllerControl, ACounterByGetAndPutLosesUpdates) {
  const RunResult result = run_first_seed("control/get-put-counter");
  EXPECT_EQ(result.verdict, RunVerdict::kViolation);
  EXPECT_EQ(result.property, "counter");
}

// R-plum-47
TEST(ControllerControl, ALockByExistsAndPutHasTwoHolders) {
  const RunResult result = run_first_seed("control/exists-put-lock");
  EXPECT_EQ(result.verdict, RunVerdict::kViolation);
  EXPECT_EQ(result.property, "lock-exclusion");
}

}  // namespace
}  // namespace plumbline::scenarios
