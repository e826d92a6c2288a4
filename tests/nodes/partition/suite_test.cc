#include <gtest/gtest.h>

#include <string>

#include "scenarios/explore/seed_job.h"
#include "scenarios/partition/partition_system.h"
#include "scenarios/spec/scenario_file.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kSeeds = 1;

// R-mkv-9, R-mkv-12, R-mkv-27, R-mkv-28, with crashes, cut links and changes of leaders.
TEST(PartitionSuite, ClientsSeeOneOrderOfAllChanges) {
  const Systems systems("plumbline", {partition_system()});
  for (const std::string name :
       {"data/partition-batches", "lifecycle/partition-changes", "txn/partition-append",
        "txn/partition-bank", "policies/partition-cache", "snapshot/partition-exports",
        "snapshot/partition-binlog", "data/partition-flood", "lifecycle/partition-outage",
        "lifecycle/partition-promotions", "mistakes/partition-resets", "planner/planner-zones",
        "planner/planner-merges", "planner/planner-everything"}) {
    Result<Scenario> scenario =
        load_scenario("../../../scenarios/suites/partition-" + name + ".json");
    ASSERT_TRUE(scenario.ok()) << scenario.error().detail;
    ASSERT_TRUE(systems.complete(*scenario, name).ok());
    for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
      SimRun run(draw_request(systems, *scenario, seed));
      run.run();
      const RunResult result = run.judge();
      EXPECT_EQ(result.verdict, RunVerdict::kPass)
          << name << " " << seed << ": " << result.property << ": " << result.sentence;
    }
  }
}

}  // namespace
}  // namespace plumbline::scenarios
