#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "scenarios/explore/seed_job.h"
#include "scenarios/mvcc/mvcc_system.h"
#include "scenarios/spec/scenario_file.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kSeeds = 3;

std::vector<Scenario> suite() {
  std::vector<Scenario> all;
  for (const auto& file : std::filesystem::directory_iterator("../../scenarios/suites/mvcc")) {
    const Result<Scenario> scenario = load_scenario(file.path().string());
    EXPECT_TRUE(scenario.ok()) << scenario.error().detail;
    if (scenario) all.push_back(*scenario);
  }
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  return all;
}

RunResult run(const RunRequest& request) {
  SimRun run(request);
  run.run();
  return run.judge();
}

// R-etcd-3, 4, 7, 8, 18, 19 and 21, under all kinds of faults.
TEST(MvccSuite, ClientsSeeOneOrderOfAllChanges) {
  const Systems systems("plumbline", {mvcc_system()});
  ASSERT_FALSE(suite().empty());
  for (Scenario scenario : suite()) {
    const Status known = systems.complete(scenario, scenario.name);
    ASSERT_TRUE(known.ok()) << known.error().detail;
    for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
      const RunRequest request = draw_request(systems, scenario, seed);
      const RunResult result = run(request);
      EXPECT_EQ(result.verdict, RunVerdict::kPass)
          << scenario.name << " " << seed << ": " << result.property << ": " << result.sentence;
      EXPECT_EQ(result.checked.model, "mvcc");
    }
  }
}

RunResult run_file(const std::string& name, std::uint64_t seed) {
  const Systems systems("plumbline", {mvcc_system()});
  Scenario scenario = *load_scenario("../../scenarios/suites/" + name + ".json");
  EXPECT_TRUE(systems.complete(scenario, scenario.name).ok());
  return run(draw_request(systems, scenario, seed));
}

TEST(MvccSuite, LongResponsesToWritesAreRight) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const RunResult result = run_file("mvcc-answers/long-answers", seed);
    EXPECT_EQ(result.verdict, RunVerdict::kPass) << seed << ": " << result.sentence;
  }
}

// R-etcd-22
TEST(MvccSuite, LocksHaveOneOwnerAndFenceTheirResource) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const RunResult result = run_file("mvcc-lock/mvcc-lock", seed);
    EXPECT_EQ(result.verdict, RunVerdict::kPass) << seed << ": " << result.sentence;
    EXPECT_EQ(result.checked.model, "leased-lock");
  }
}

TEST(MvccSuite, LargeCommandsAreAtomicAndEndNoOtherLease) {
  for (const std::string name : {"large-calm", "large-crashes"}) {
    for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
      const RunResult result = run_file("mvcc-large/" + name, seed);
      EXPECT_EQ(result.verdict, RunVerdict::kPass)
          << name << " " << seed << ": " << result.sentence;
    }
  }
}

TEST(MvccSuite, TwoClientsBelieveThatTheyHoldALock) {
  const RunResult result = run_file("control/believed-lock", 1);
  EXPECT_EQ(result.verdict, RunVerdict::kViolation);
  EXPECT_EQ(result.property, "belief-of-exclusion");
}

}  // namespace
}  // namespace plumbline::scenarios
