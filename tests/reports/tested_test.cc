#include "reports/campaign/tested.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "reports/campaign/campaign_records.h"
#include "reports/campaign/suite_formats.h"
#include "tests/reports/markup_check.h"
#include "tests/reports/results_fixture.h"

namespace plumbline::reports {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;
using testing::result_line;

std::string seeds_line_of(const std::vector<std::uint64_t>& seeds) {
  std::string results;
  for (const std::uint64_t seed : seeds) results += result_line(seed);
  const std::string lines = tested_lines(summarize(results));
  return lines.substr(0, lines.find('\n'));
}

TEST(Tested, SeedsAreRangesOrACount) {
  EXPECT_EQ(seeds_line_of({3, 1, 2, 9}), "seeds:     0x1 to 0x3, 0x9");
  EXPECT_EQ(seeds_line_of({0, UINT64_MAX}), "seeds:     0x0, 0xffffffffffffffff");
  EXPECT_EQ(seeds_line_of({1, 3, 5, 7}), "seeds:     4 between 0x1 and 0x7");
  EXPECT_EQ(seeds_line_of({}), "");
}

TEST(Tested, NamesWhatRanAndWhatTheCampaignKnowsBeside) {
  SuiteSummary summary = summarize(result_line(1, {{"checks", {"b", "<a>"}}}) +
                                   result_line(2, {{"checks", json::array({"b"})}}));
  const CampaignRecord record{.scenarios = {{"default", ""}, {"other", ""}},
                              .faults = {"kill", "partition", "pause"}};
  add_known_names(parse_campaigns(to_line(record)), summary);
  EXPECT_THAT(suite_table(summary),
              HasSubstr("seeds:     0x1 to 0x2\nchecks:    b, <a>\nfaults:    partition (2)\n"
                        "never ran: 1 of 2 scenarios (other), 2 of 3 kinds of faults (kill, "
                        "pause), 1 of 2 probes (raft.unseen)\n"));
  EXPECT_THAT(suite_page(summary), HasSubstr("b (2 seeds),</span> <span>&lt;a&gt; (1 seed)"));
  EXPECT_THAT(suite_markdown(summary), HasSubstr("- **checks:** b, &lt;a&gt;\n"));
}

TEST(Tested, ResultsOfAnEarlierReleaseClaimNoCheck) {
  EXPECT_THAT(tested_lines(summarize(result_line(1))), Not(HasSubstr("checks")));
}

TEST(Tested, LongListsAreShortenedInTheTerminal) {
  json checks = json::array();
  for (int i = 100; i < 200; ++i) checks.push_back("check-" + std::to_string(i));
  const SuiteSummary summary = summarize(result_line(1, {{"checks", checks}}));
  EXPECT_THAT(tested_lines(summary), HasSubstr("check-137 and 62 more\n"));
  EXPECT_EQ(std::ranges::count(tested_lines(summary), '\n'), 3 + 4);
  EXPECT_THAT(tested_section(summary), HasSubstr("check-199"));
}

TEST(Tested, PageOfRealRunsHasNoWordOfTheSimulator) {
  const SuiteSummary summary = summarize(
      result_line(1, {{"events", 0}, {"cpu_us", 0}, {"checks", json::array({"liveness"})}}));
  const std::string page = testing::content_of(suite_page(summary), "main");
  EXPECT_THAT(page, HasSubstr("liveness (1 seed)"));
  for (const std::string& text : {page, suite_markdown(summary), suite_table(summary)})
    EXPECT_THAT(text, Not(::testing::ContainsRegex("simulated|processor|events")));
}

TEST(Tested, OnlyIncompleteCrashPointsAreAWarning) {
  for (const std::uint64_t checked : {3U, 4U}) {
    SuiteSummary summary = summarize(result_line(1));
    const CampaignRecord record{.crash_points = Share{checked, 4}, .fails_calls = true};
    add_crash_points(parse_campaigns(to_line(record)), summary);
    EXPECT_THAT(tested_lines(summary),
                HasSubstr("a failed call at " + std::to_string(checked) + " of 4 crash points"));
    EXPECT_EQ(suite_page(summary).contains("⚠</b> checked"), checked == 3);
  }
}

}  // namespace
}  // namespace plumbline::reports
