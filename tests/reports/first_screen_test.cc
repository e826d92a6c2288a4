#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "reports/figures/witness_figure.h"
#include "reports/run/lead_up.h"
#include "reports/run/run_page.h"
#include "reports/run/stacks.h"
#include "reports/run_links.h"
#include "tests/reports/diagram_fixture.h"
#include "tests/reports/run_fixture.h"

namespace plumbline::reports {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

std::vector<std::string> leading_ids(const RunFiles& run) {
  std::vector<std::string> ids;
  for (const FaultPeriod* fault : leading_faults(run)) ids.push_back(fault->id);
  return ids;
}

TEST(LeadUp, OfManyFaultsARunHasItsSuspectsAndAShrunkRunItsLast) {
  RunFiles run = testing::late_message_run();
  EXPECT_THAT(leading_ids(run), ElementsAre("1", "4"));
  for (const auto& [id, kind, family, node, ms] : {std::tuple{"5", "kill", "process", "n1", 900},
                                                   {"6", "loss", "network", "n1", 1'000},
                                                   {"7", "loss", "network", "n1", 2'000},
                                                   {"8", "kill", "process", "n1", 2'700}})
    run.faults.push_back({id, kind, family, node, "", ms * 1'000'000LL, (ms + 50) * 1'000'000LL});
  EXPECT_THAT(leading_ids(run), ElementsAre("5", "7")) << "8 begins after the failure";
  EXPECT_THAT(lead_up_html(run), HasSubstr("2 of 5 faults before the failure"));
  run.death = Death{.node = "n2"};
  EXPECT_THAT(leading_ids(run), ElementsAre("1", "5", "7"));
  run.is_shrunk = true;
  EXPECT_THAT(leading_ids(run), ElementsAre("4", "5", "6", "7"));
  run.verdict = SeedVerdict::kPass;
  EXPECT_EQ(lead_up_html(run), "");
}

TEST(Stacks, FramesWithoutANameShareALine) {
  EXPECT_THAT(stacks_box("t\n  f (a+0x1)\n  a+0x2\n  a+0x3\n  g (a.c:1)\n  a+0x4\n"),
              HasSubstr("t\n  f (a+0x1)\n  a+0x2 &lt; a+0x3\n  g (a.c:1)\n  a+0x4\n"));
}

TEST(WitnessFigure, SixOperationsWithLongValuesFitThePage) {
  checker::History history;
  for (std::int64_t i = 0; i < 6; ++i) {
    checker::Operation& put = history.operations.emplace_back();
    put.process = i % 3;
    put.function = checker::Function::kPut;
    put.key = "key";
    put.arguments = {std::string(200, static_cast<char>('a' + i))};
    put.outcome = checker::Outcome::kOk;
    put.invoked_at = 10 * i;
    put.returned_at = 10 * i + 5;
  }
  const std::string svg = witness_figure(history, {0, 1, 2, 3, 4, 5}, 5);
  EXPECT_LE(std::stoi(svg.substr(svg.find('"') + 1)), 1'150);
  EXPECT_THAT(svg, HasSubstr("✖ #5 put(key, &quot;fff"));
}

TEST(RunLinks, EachKindOfCommandNamesItsFile) {
  EXPECT_THAT(run_command_box(R"(p replay 'it'\''s a/shrunk.json' --disk disk)", "runs/a b"),
              HasSubstr(R"(data-word="&#39;it&#39;\&#39;&#39;s a/shrunk.json&#39;" )"
                        R"(data-file="runs/a%20b/run.json")"));
  EXPECT_THAT(run_command_box("p check o/history.jsonl --level x"),
              HasSubstr(R"(data-word="o/history.jsonl" data-file="history.jsonl")"));
  EXPECT_THAT(run_command_box(R"(KEYS=1 sh -ec '. "$0"; check' s.sh <o/nodes/check.in)"),
              HasSubstr(R"(data-word="o/nodes/check.in" data-file="nodes/check.in")"));
  EXPECT_THAT(run_command_box("p replay --seed 0x1"), Not(HasSubstr("data-file")));
}

TEST(RunLinks, RunOutsideACampaignLinksNowhere) {
  const testing::RunDirectory directory;
  testing::write_stale_read(directory, "k");
  EXPECT_THAT(run_page(directory.path()).value(), Not(HasSubstr("<nav")));
}

TEST(RunPage, FindingWithoutAKeyHasNoGapForOne) {
  RunFiles run = testing::late_message_run();
  run.reports = {{.verdict = checker::Verdict::kInvalid, .property = "revisions", .sentence = "s"}};
  EXPECT_THAT(run_page(run), HasSubstr("</b> revisions: s\n"));
}

}  // namespace
}  // namespace plumbline::reports
