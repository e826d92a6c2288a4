#include "scenarios/campaign/campaign.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#include "scenarios/campaign/plant_hunt.h"
#include "tests/scenarios/run/small_run.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kSeeds = 2;

// Campaigns that resume each other, in one folder.
class CampaignTest : public ::testing::Test {
 protected:
  CampaignTest() { std::filesystem::remove_all(folder_); }
  ~CampaignTest() override { std::filesystem::remove_all(folder_); }

  void run_seeds(const Scenario& scenario) const {
    Campaign campaign(
        {.systems = &map_only(), .suite = {scenario}, .count = kSeeds, .out = folder_.string()});
    const Status ran = campaign.run([] { return false; }, [](const CampaignProgress&) {});
    ASSERT_TRUE(ran.ok());
    EXPECT_EQ(campaign.progress().done, kSeeds) << "run now or before";
  }
  void hunt_without_plant(const Scenario& scenario) const {
    const PlantInfo clean = woven_plants().front();
    PlantHunt hunt({.systems = &map_only(),
                    .plants = {clean},
                    .suites = {{clean.suite, {scenario}}},
                    .out = folder_.string(),
                    .seeds_max = kSeeds});
    ASSERT_TRUE(hunt.run([] { return false; }, [](const PlantInfo&, const Hunt&) {}).ok());
    EXPECT_EQ(hunt.hunts_of(clean).size(), 1U);
  }
  std::string results(const char* name = "results.jsonl") const {
    std::ifstream file(folder_ / name, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  }
  std::uint64_t lines(const char* name = "results.jsonl") const {
    const std::string text = results(name);
    return static_cast<std::uint64_t>(std::count(text.begin(), text.end(), '\n'));
  }

  const std::filesystem::path folder_ =
      std::filesystem::path(::testing::TempDir()) / "plumbline-campaign-test";
};

TEST_F(CampaignTest, TheTimeLimitOfASecondRunIsReported) {
  System system = map_system();
  system.make_cluster = [usual = system.make_cluster](const System& self, const Scenario& drawn,
                                                      sim::Options options) {
    while (options.trace.keep == sim::TraceMemory::Keep::kAll) ::pause();
    return usual(self, drawn, std::move(options));
  };
  const Systems systems("plumbline", {system});
  Scenario scenario = small_scenario();
  scenario.recovery_timeouts = 1;  // too short for an election
  scenario.duration_ms = 2'000;
  scenario.quiet_ms = 1'000;
  scenario.faults = {fault(1, FaultKind::kKillAll, milliseconds(500), milliseconds(500), {})};
  CampaignOptions options{
      .systems = &systems, .suite = {scenario}, .count = 1, .out = folder_.string()};
  options.first_seed = 1;
  options.pool.wall_seconds_max = 3;
  Campaign campaign(options);
  ASSERT_TRUE(campaign.run([] { return false; }, [](const CampaignProgress&) {}).ok());
  ASSERT_EQ(campaign.progress().notes.size(), 1U) << results();
  const std::string note = campaign.progress().notes.front();
  EXPECT_TRUE(note.starts_with("the time limit ended the second run of ")) << note;
  EXPECT_NE(results("runs/small-0x1/verdict.json").find(note), std::string::npos);
}

TEST_F(CampaignTest, ASeedThatFailsWithoutThePlantHasNotFoundIt) {
  Scenario scenario = small_scenario();
  scenario.recovery_timeouts = 1;  // too short for an election
  scenario.faults = {fault(1, FaultKind::kKillAll, seconds(23), seconds(1), {})};
  for (WorkloadSpec& spec : scenario.workloads) spec.operations = 1'000;
  const PlantInfo clean = woven_plants().front();
  const PlantInfo plant{.id = "without-effect", .title = "", .suite = clean.suite};
  PlantHunt hunt({.systems = &map_only(),
                  .plants = {clean, plant},
                  .suites = {{clean.suite, {scenario}}},
                  .out = folder_.string(),
                  .seeds_max = kSeeds,
                  .starts = 1});
  ASSERT_TRUE(hunt.run([] { return false; }, [](const PlantInfo&, const Hunt&) {}).ok());
  EXPECT_TRUE(hunt.hunts_of(clean).at(0).found);
  EXPECT_FALSE(hunt.hunts_of(plant).at(0).found);
  EXPECT_EQ(hunt.hunts_of(plant).at(0).seed, hunt.hunts_of(clean).at(0).seed);
  EXPECT_FALSE(all_as_expected({plant}, hunt));
}

TEST_F(CampaignTest, RunsSeedsAgainWhenTheirScenarioWasEdited) {
  Scenario scenario = small_scenario();
  run_seeds(scenario);
  EXPECT_EQ(lines(), kSeeds);
  run_seeds(scenario);
  EXPECT_EQ(lines(), kSeeds) << "nothing has changed";
  scenario.workloads[0].operations = 20;
  run_seeds(scenario);
  EXPECT_EQ(lines(), 2 * kSeeds) << "another scenario of that name";
}

TEST_F(CampaignTest, HuntsAPlantAgainWhenItsScenarioWasEdited) {
  Scenario scenario = small_scenario();
  hunt_without_plant(scenario);
  hunt_without_plant(scenario);
  EXPECT_EQ(lines("plants.jsonl"), 1U) << "nothing has changed";
  scenario.workloads[0].operations = 20;
  hunt_without_plant(scenario);
  EXPECT_EQ(lines("plants.jsonl"), 2U);
}

TEST_F(CampaignTest, RunsSeedsAgainWhoseLinesDoNotTellTheScenariosHash) {
  run_seeds(small_scenario());
  std::string text = results();
  constexpr std::string_view kField = "\"scenario_hash\"";
  for (std::size_t at = text.find(kField); at != std::string::npos; at = text.find(kField)) {
    text.replace(at, kField.size(), "\"former_field\"");
  }
  std::ofstream(folder_ / "results.jsonl", std::ios::binary) << text;
  run_seeds(small_scenario());
  EXPECT_EQ(lines(), 2 * kSeeds);
}

}  // namespace
}  // namespace plumbline::scenarios
