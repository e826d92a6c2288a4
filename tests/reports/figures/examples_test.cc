// The figures of ordinary anomalies show the step that is the anomaly.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "checker/check.h"
#include "checker/formats/micro.h"
#include "tests/checker/txn/notation.h"
#include "tests/reports/figures/drawn.h"
#include "tests/reports/markup_check.h"

namespace plumbline::reports {
namespace {

using checker::History;
using checker::Report;
using checker::txns;
using checker::Value;
using testing::Drawn;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::section_of;
using testing::without_blanks;

Report finding_in(const History& history, const checker::CheckOptions& options = {}) {
  const checker::CheckResult result = checker::check_history(history, options);
  EXPECT_EQ(result.verdict, checker::Verdict::kInvalid);
  return result.finding() == nullptr ? Report() : *result.finding();
}

History micro(std::string_view text) { return checker::parse_micro(text).value(); }

// Replaces the key or the value in each step.
template <typename Change>
History with_steps(History history, Change change) {
  for (checker::Operation& op : history.operations) {
    for (checker::Values* part : {&op.arguments, &op.results}) {
      Value::List steps;
      for (const Value& step : *part) {
        Value::List parts(step.list().begin(), step.list().end());
        change(parts[1], parts[2]);
        steps.emplace_back(std::move(parts));
      }
      *part = steps;
    }
  }
  return history;
}

TEST(Figures, AStaleReadIsOnTheCycleAndTheOrderOfWritesHasItsReason) {
  const History history = txns({"c1 0-1 wx1", "c1 2-3 wx2", "c2 4-5 rx=1"});
  const Report finding = finding_in(history);
  EXPECT_EQ(finding.topic, "G-single-realtime");
  const Drawn drawn(history, finding);
  EXPECT_THAT(drawn.arrows, ElementsAre("real time", "rw", "session"));
  EXPECT_THAT(drawn.marked,
              ElementsAre("#1 write(x, 2)", "#2 read(x) = 1", "#0 write(x, 1)", "#1 write(x, 2)"));
  EXPECT_THAT(drawn.words, HasSubstr(without_blanks("Why key x had 1 before 2")));
}

TEST(Figures, AFracturedReadMarksTheSeenAndTheMissedWrite) {
  const History history = txns({"wy1", "ry=1 wy2 wx3", "ry=nil rx=3"});
  const Report finding = finding_in(history, {.level = "read-atomic"});
  EXPECT_EQ(finding.sentence,
            "#2 saw only a part of #1 because #1 wrote 3 to x and #2 read it, but #2 read nil of "
            "y, which #1 later replaced with 2");
  const Drawn drawn(history, finding);
  EXPECT_THAT(drawn.arrows, ElementsAre("wr", "rw"));
  EXPECT_THAT(drawn.marked, ElementsAre("#1 write(y, 2)", "#1 write(x, 3)", "#2 read(y) = nil",
                                        "#2 read(x) = 3"));
}

TEST(Figures, AGSingleHasOneAntiDependencyAlsoIfTheOrderIsInferred) {
  const History history = txns({"ax1 ry ay1", "rx ay2"});
  const Report finding = finding_in(history, {.level = "snapshot-isolation"});
  EXPECT_EQ(finding.topic, "G-single");
  const Drawn drawn(history, finding);
  EXPECT_THAT(drawn.arrows, ElementsAre("ww", "rw", "rw"));
  EXPECT_EQ(finding.cycle.size(), 2U);
  EXPECT_THAT(drawn.marked, ::testing::IsSupersetOf({"#0 append(x, 1)", "#1 read(x) = []",
                                                     "#0 read(y) = []", "#1 append(y, 2)"}));
}

TEST(Figures, TheOrderOfAppendsComesWithTheReadThatShowsIt) {
  const History history = txns({"ax1 ay2", "ax2 ay1", "rx12", "ry12"});
  const Drawn drawn(history, finding_in(history));
  EXPECT_THAT(drawn.arrows, ElementsAre("ww", "ww"));
  EXPECT_THAT(drawn.marked,
              ::testing::IsSupersetOf({"#2 read(x) = [1, 2]", "#3 read(y) = [1, 2]"}));
}

TEST(Figures, LongKeysAreShownWhole) {
  const auto long_name = [](std::string_view key) {
    return "tenants/" + std::string(20, 'W') + "/" + std::string(key) + "/" + std::string(22, 'm');
  };
  const History history = with_steps(txns({"rx ay1", "ry ax1"}), [&](Value& key, const Value&) {
    key = Value(long_name(key.text()));
  });
  const Report finding = finding_in(history);
  const Drawn drawn(history, finding);
  for (const checker::CycleEdge& edge : finding.cycle)
    EXPECT_THAT(drawn.words, HasSubstr(without_blanks(edge.why)));
  EXPECT_THAT(drawn.words, HasSubstr("append(" + long_name("x") + ",1)"));
  EXPECT_THAT(drawn.words, HasSubstr("append(" + long_name("y") + ",1)"));
}

TEST(Figures, ALongListKeepsTheElementThatIsWrong) {
  std::vector<std::string> rows(40, "ax1");
  rows.emplace_back("rx1");
  History history = txns(rows);
  std::int64_t visits = 0;
  Value::List all;
  for (std::int64_t i = 0; i < 40; ++i) all.emplace_back(i == 17 ? 777 : i);
  history = with_steps(history, [&](const Value&, Value& value) {
    if (!value.is_nil()) value = value.is_list() ? Value(all) : Value(visits++ / 2);
  });
  const Report finding = finding_in(history);
  EXPECT_EQ(finding.topic, "garbage-read");
  EXPECT_THAT(Drawn(history, finding).words, HasSubstr(",777,"));
}

TEST(Figures, TheReadAtWhichTheLongestOrdersBreakIsMarked) {
  const History history =
      micro("c1 w(x 1) [1..3] ok; c1 w(x 2) [4..9] ok; c2 r(x)->2 [5..6]; c3 r(x)->1 [7..8]");
  EXPECT_THAT(Drawn(history, finding_in(history)).words, HasSubstr("✖#3read(x)=1"));
}

TEST(Figures, TheTimelineMarksAndFramesTheWitness) {
  const History history = micro(
      "c1 w(x 1) [1000..1100] ok; c1 w(x 2) [1200..1300] ok; c2 r(x)->1 [1400..1500]; "
      "c1 w(x 3) [1600..1700] ok; c2 r(x)->3 [1800..1900]");
  const std::string timeline = section_of(Drawn(history, finding_in(history)).page, "timeline");
  std::vector<std::pair<double, double>> bars;
  std::pair<double, double> frame;
  for (const testing::HtmlTag& tag : testing::html_tags(timeline)) {
    const testing::Element element{tag.name, tag.attributes, ""};
    if (tag.name != "rect") continue;
    const double x = std::stod(element.attribute("x"));
    const std::pair ends(x, x + std::stod(element.attribute("width")));
    if (element.attribute("class").ends_with(" witness")) bars.push_back(ends);
    if (element.attribute("class") == "window") frame = ends;
  }
  ASSERT_EQ(bars.size(), 3U);
  EXPECT_NEAR(frame.first, bars.front().first, 0.2);
  EXPECT_NEAR(frame.second, bars.back().second, 0.2);
}

TEST(Figures, TheReadOfAListIsNotExpectedToReturnOneValue) {
  const History history = micro(
      "c1 append(x 1) [1..2] ok; c1 append(x 2) [3..4] ok; c1 append(x 3) [5..6] ok; "
      "c2 get(x)->[1 2] [7..8]");
  const Report finding = finding_in(history);
  ASSERT_FALSE(finding.orders.empty());
  EXPECT_THAT(finding.orders[0].why, ::testing::Not(HasSubstr("expected 3")));
  EXPECT_THAT(finding.orders[0].why, HasSubstr("3"));
}

}  // namespace
}  // namespace plumbline::reports
