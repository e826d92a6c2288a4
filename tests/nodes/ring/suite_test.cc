#include <gtest/gtest.h>

#include <set>
#include <string>

#include "scenarios/campaign/seed_job.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/stores/model/engine.h"
#include "scenarios/stores/model/ring_model.h"
#include "scenarios/stores/ring/ring_system.h"

namespace plumbline::scenarios {
namespace {

RunResult run_seed(const std::string& name, std::uint64_t seed) {
  const Systems systems("plumbline", {ring_system()});
  Scenario scenario = *load_scenario("../../../scenarios/suites/" + name + ".json");
  EXPECT_TRUE(systems.complete(scenario, name).ok());
  SimRun run(draw_request(systems, scenario, seed));
  run.run();
  return run.judge();
}

TEST(RingSuite, DrawsOfEverythingKeepTheContract) {
  const Systems systems("plumbline", {ring_system()});
  Scenario scenario = *load_scenario("../../../scenarios/suites/everything/everything-ring.json");
  ASSERT_TRUE(systems.complete(scenario, "everything").ok());
  std::set<FaultKind> kinds;
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    const Scenario drawn = draw_request(systems, scenario, seed).scenario;
    EXPECT_EQ(problem_of(drawn), "") << seed;
    EXPECT_EQ(drawn.option("read_quorum") + drawn.option("write_quorum"),
              drawn.option("copies") + 1);
    std::set<std::uint32_t> damaged;
    for (const Fault& fault : drawn.faults) {
      kinds.insert(fault.kind);
      if (may_cost_the_node(fault.kind)) damaged.insert(fault.nodes.begin(), fault.nodes.end());
    }
    EXPECT_LE(damaged.size(), 1U) << seed;
    EXPECT_FALSE(damaged.contains(1)) << "the discovery of seed " << seed;
  }
  for (const FaultKind kind : scenario.swarm->kinds)
    EXPECT_TRUE(kinds.contains(kind)) << name_of(kind);
}

TEST(RingSuite, ReadsOfOneCopyAreNotLinearizable) {
  std::set<std::string> violated;
  std::set<std::string> valid;
  for (const checker::Report& report : run_seed("control/ring-one-copy", 1).checked.reports) {
    if (report.verdict == checker::Verdict::kInvalid) violated.insert(report.property);
    if (report.verdict == checker::Verdict::kValid) valid.insert(report.property);
  }
  EXPECT_TRUE(violated.contains("linearizability"));
  EXPECT_TRUE(valid.contains("convergence"));
}

TEST(RingModel, SmallScopesHaveNoViolation) {
  const model::Core core = model::ring_core();
  for (const std::string& scope : core.small_scopes) {
    const model::Exploration done = model::explore(*core.model(scope), {}, [](const auto&) {});
    EXPECT_EQ(done.end, model::End::kExhausted) << scope;
    EXPECT_GT(done.states, 1000U) << scope;
  }
  EXPECT_FALSE(core.parse("W3").ok());
}

TEST(RingModel, OneSourceIsNotEnoughForTheSwitch) {
  const auto story = model::ring_core().story("W1 R1 C0 X1");
  const char* const advance = "the discovery stores the next epoch";
  for (const char* step : {advance, "n1 learns epoch 2", "n2 learns epoch 2", "n4 learns epoch 2",
                           "n4 copies from n1"}) {
    ASSERT_EQ(story->make(step), std::nullopt) << step;
  }
  EXPECT_NE(story->make(advance), std::nullopt);
  EXPECT_EQ(story->make("n4 copies from n2"), std::nullopt);
  EXPECT_EQ(story->make(advance), std::nullopt);
}

}  // namespace
}  // namespace plumbline::scenarios
