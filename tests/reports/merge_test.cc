#include "reports/campaign/merge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "reports/campaign/campaign_records.h"
#include "reports/campaign/suite_formats.h"
#include "tests/reports/results_fixture.h"

namespace plumbline::reports {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string merged(const std::vector<std::string>& files, const std::string& out = "all") {
  LineMerger merger(out);
  for (const std::string& file : files) merger.add(file, "results.jsonl");
  return merger.text();
}

// Few seeds, so that records of one run meet: equal ones, stopped ones, and some with another hash.
std::string some_results() {
  std::string text;
  for (int left = *rc::gen::inRange(0, 8); left > 0; --left) {
    const auto seed = *rc::gen::inRange<std::uint64_t>(1, 6);
    const auto verdict =
        *rc::gen::element<std::string>("pass", "pass", "violation", "infrastructure");
    const std::string shard = std::to_string(*rc::gen::inRange(1, 4));
    text += testing::result_line(
        seed, {{"verdict", verdict},
               {"trace_hash", *rc::gen::element<std::string>("a", "a", "a", "b")},
               {"cpu_us", *rc::gen::inRange(1, 4)},
               {"replay", "p replay out/" + shard + "/runs/x/run.json"}});
    if (*rc::gen::inRange(0, 10) == 0) text += "{\"type\":\"se\n";
  }
  return text;
}

RC_GTEST_PROP(Merge, OrderGroupingAndRepetitionChangeNothing, ()) {
  const std::string a = some_results();
  const std::string b = some_results();
  const std::string c = some_results();
  const std::string whole = merged({a, b, c});
  RC_ASSERT(merged({c, a, b}) == whole);
  RC_ASSERT(merged({b, a, c}) == whole);
  RC_ASSERT(merged({merged({a, b}, "left"), c}) == whole);
  RC_ASSERT(merged({a, merged({b, c}, "right/")}) == whole);
  RC_ASSERT(merged({a, b, a, c, whole}) == whole);
  RC_ASSERT(summarize(whole).total() == summarize(a + b + c).total());
}

TEST(Merge, ReportsDamagedLinesAndKeepsTheRest) {
  LineMerger merger("all");
  const std::string text = testing::result_line(1) + "garbage\n{\"type\":\"seed\"}\n\r\n" +
                           testing::result_line(2) + "{\"v\":";
  EXPECT_THAT(merger.add(text, "f"), ElementsAre("f: line 2 is damaged and is left out",
                                                 HasSubstr("line 3"), HasSubstr("line 6")));
  EXPECT_EQ(summarize(merger.text()).total(), 2U);
}

TEST(Merge, KeepsFuturesAndPlantsOfOneSeedApart) {
  const SuiteSummary summary = summarize(merged(
      {testing::result_line(1), testing::result_line(1, {{"future", "f"}, {"trace_hash", "x"}}),
       testing::result_line(1, {{"plant", "RF-01"}, {"trace_hash", "y"}})}));
  EXPECT_EQ(summary.total(), 3U);
  EXPECT_TRUE(summary.clusters.empty());
}

TEST(CampaignRecords, NameShardsThatAreMissingOrUnfinished) {
  std::string text;
  for (const auto& [shard, finished] : {std::pair(1U, false), {1U, true}, {3U, false}}) {
    text += to_line({.id = "c", .shard = shard, .shards = 3, .finished = finished}) + "\n";
  }
  EXPECT_THAT(
      incomplete_shards(parse_campaigns(text)),
      ElementsAre(HasSubstr("2/3 of c is missing"), HasSubstr("3/3 of c has not finished")));
  EXPECT_EQ(incomplete_shards({{.id = "c", .shards = UINT64_MAX}}).size(), 21U);
}

TEST(CampaignRecords, GiveCommandsThatWorkOnAnotherMachine) {
  nlohmann::json future = testing::failing("violation", "other");
  future["future"] = "f";
  SuiteSummary summary = summarize(testing::result_line(1, testing::failing("violation", "first")) +
                                   testing::result_line(2, future));
  add_portable_replays({{.build = "0.1.0 test",
                         .program = "p",
                         .commit = "abc",
                         .scenarios = {{"default", "my suite/d.json"}}}},
                       "runs-zip", summary);
  EXPECT_THAT(suite_markdown(summary),
              HasSubstr("p replay --seed 0x1 --scenario 'my suite/d.json'   # at commit abc\n"));
  EXPECT_THAT(suite_markdown(summary),
              HasSubstr("p replay runs/default-0x1   # at commit abc, in the artifact runs-zip\n"));
}

TEST(Traits, NameWhatFailingSeedsHaveAndPassingOnesLack) {
  std::string results;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    nlohmann::json line =
        seed < 6 ? testing::failing("violation", "lost") : nlohmann::json::object();
    line["options"] = {{"pre_vote", seed < 20 ? 0 : 1}, {"nodes", 3}};
    line["faults"] = {{"kill", {{"struck", seed < 10 ? 1 : 0}}}, {"pause", {{"struck", seed % 2}}}};
    line["probes"] = {{"everywhere", 1}, {"<rare>", seed < 6 ? 1 : 0}};
    results += testing::result_line(seed, line);
  }
  const SuiteSummary summary = summarize(results);
  std::vector<std::string> names;
  for (const Trait& trait : summary.clusters.at(0).traits) names.push_back(trait.name);
  EXPECT_THAT(names, ElementsAre("probe <rare>", "fault kill", "option pre_vote=0"));
  EXPECT_THAT(suite_table(summary), HasSubstr("has fault kill (6 of 6; passing seeds: 4.3 %)"));
  EXPECT_THAT(suite_page(summary), HasSubstr("probe &lt;rare&gt;"));
}

}  // namespace
}  // namespace plumbline::reports
