#include "reports/story/story.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace plumbline::reports {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::uint32_t kClient = 101;

// Writes a run event by event, one in each millisecond.
struct Script {
  Script() {
    run.property = "safety";
    run.verdict = SeedVerdict::kViolation;
    run.trace.nodes = {{1, "n1"}, {2, "n2"}, {3, "n3"}, {kClient, "c1"}};
    event(0);
  }

  std::uint64_t event(std::uint32_t node, std::uint64_t scheduled_by = 0) {
    const std::uint64_t number = run.trace.events.size();
    run.trace.events.push_back(
        {number, scheduled_by, static_cast<std::int64_t>(number) * 1'000'000, node});
    return number;
  }

  void record(const std::string& kind, const std::string& text, std::uint64_t a = 0) {
    const TraceEvent& now = run.trace.events.back();
    const std::uint64_t id = std::hash<std::string>()(kind);
    run.trace.kinds[id] = {kind, text};
    run.trace.records.push_back({now.time_ns, now.event, id, now.node, 1, {a}});
  }

  std::uint64_t does(std::uint32_t node, const std::string& text, std::uint64_t a = 0) {
    const std::uint64_t number = event(node);
    record(text, text, a);
    return number;
  }

  std::uint64_t receives(std::uint32_t node, std::uint64_t sending) {
    const std::uint64_t number = event(node, sending);
    run.trace.arrivals.push_back({run.trace.records.size(), run.trace.events[sending].node, 0});
    record("stream.chunk", "bytes arrive");
    return number;
  }

  void routine() {
    for (std::uint64_t i = 0; i < 300; ++i) does(1 + i % 3, "ticks in round {a}", i);
  }

  void fault(std::uint32_t id) {
    event(0);
    record("fault.started", "fault {a} begins", id);
    run.faults.push_back({.id = std::to_string(id), .kind = "delay"});
  }

  void fails(const std::string& sentence) {
    run.sentence = sentence;
    run.at_event = run.trace.events.back().event;
    run.at_ns = run.trace.events.back().time_ns;
  }

  std::vector<std::string> story(const std::vector<Contrast>& contrasts = {}) const {
    const std::vector<Why::Step> steps = story_of(run, contrasts);
    EXPECT_LE(steps.size(), kStoryLinesMax);
    EXPECT_TRUE(std::ranges::is_sorted(steps, {}, &Why::Step::at_ns));
    std::vector<std::string> lines;
    for (const Why::Step& step : steps) lines.push_back(step.text);
    return lines;
  }

  RunFiles run;
};

// With fault 4, n3 drops its log long before an invariant notices it. Fault 5 does no harm.
Script late_message(bool with_fault) {
  Script script;
  for (char letter = 'a'; letter <= 'z'; ++letter) script.does(3, std::string("sets up ") + letter);
  script.fault(5);
  if (with_fault) script.fault(4);
  const std::uint64_t sending = script.does(1, "replicates");
  script.routine();
  script.receives(3, sending);
  if (with_fault) {
    script.run.trace.mishaps.push_back(
        {TraceMishap::Type::kDelayed, script.run.trace.records.size() - 1, 4});
    script.record("drop", "drops its log");
  }
  script.routine();
  script.does(3, "applies entry {a}", 10);
  script.fails("n3 applies another entry 10 than n1");
  return script;
}

TEST(Story, HasTheHarmThatTheRunWithoutTheFaultLacks) {
  const auto lines = late_message(true).story({contrast_of(late_message(false).run, 4)});
  EXPECT_THAT(lines, Contains("fault 4: delay"));
  EXPECT_THAT(lines, Contains(HasSubstr("n1: replicates")));
  EXPECT_THAT(lines, Contains("n3: receives data from n1, delayed by fault 4; drops its log"));
  EXPECT_THAT(lines, Contains("n3: applies entry 10"));
  EXPECT_EQ(lines.back(), "the run fails (safety): n3 applies another entry 10 than n1");
  EXPECT_THAT(lines, Not(Contains(HasSubstr("fault 5"))));
  EXPECT_THAT(lines, Not(Contains(HasSubstr("sets up a"))));
}

TEST(Story, MarksTheHeldMessageAndFoldsWhatHappensAnyway) {
  const Script failing = late_message(true);
  const Why why{.story = story_of(failing.run, {contrast_of(late_message(false).run, 4)})};
  ASSERT_EQ(std::ranges::count(why.story, true, &Why::Step::is_decisive), 1);
  const Why::Step& decisive = *std::ranges::find(why.story, true, &Why::Step::is_decisive);
  EXPECT_EQ(decisive.deed, "n3: receives data from n1, delayed by fault 4");
  EXPECT_EQ(decisive.details, std::vector<std::string>{"drops its log"});
  EXPECT_THAT(story_text(why), AllOf(HasSubstr("of routine work"), Not(HasSubstr("replicates"))));
  EXPECT_THAT(story_section(why), HasSubstr("replicates"));
}

TEST(Story, HasOnlyTheLastStartOfARepeatedFault) {
  Script script;
  script.fault(4);
  script.fault(4);
  script.run.faults.back().nodes = "n2";
  script.does(2, "drops its log");
  script.fails("entry 1 is lost");
  const auto lines = script.story({contrast_of(late_message(false).run, 4)});
  EXPECT_THAT(lines, Contains("fault 4: delay of n2").Times(1));
  EXPECT_THAT(lines, Not(Contains("fault 4: delay")));
}

TEST(Story, HasWhatTheVerdictNames) {
  Script script;
  for (std::uint64_t entry = 1; entry < 100; ++entry) script.does(1, "applies entry {a}", entry);
  script.routine();
  script.fails("entry 37 is lost");
  EXPECT_THAT(script.story(), Contains("n1: applies entry 37"));
  EXPECT_THAT(script.story(), Not(Contains("n1: applies entry 36")));
}

TEST(Story, OfAWrongAnswerHasOnlyWhatHappenedBeforeIt) {
  Script script;
  script.does(2, "forgets everything");
  script.does(3, "does something that reaches nobody");
  checker::Operation read;
  read.process = 1;
  read.key = "x";
  read.outcome = checker::Outcome::kOk;
  read.results = std::vector{checker::Value(std::int64_t{7})};
  const std::uint64_t call = script.event(kClient);
  read.invoked_at = script.run.trace.events.back().time_ns;
  script.receives(kClient, script.receives(2, call));
  read.returned_at = script.run.trace.events.back().time_ns;
  script.run.history.operations = {read};
  script.run.reports = {
      {.verdict = checker::Verdict::kInvalid, .property = "safety", .witness = {0}}};
  script.run.reports.push_back(script.run.reports.front());
  script.run.reports.front().property = "a headline with a property of its own";
  script.fails("the read is stale");
  script.does(2, "does something afterwards");
  EXPECT_THAT(script.story(), ::testing::ElementsAre(
                                  "n2: forgets everything", "c1: calls read(x); sends data to n2",
                                  "n2: receives read(x) from c1; answers c1's read(x) = 7",
                                  "the run fails (safety): the read is stale"));
}

TEST(Story, OfAClientsOwnResultHasWhatEachServerSentLast) {
  Script script;
  script.receives(kClient, script.does(2, "pushes change {a}", 7));
  script.routine();
  for (std::uint64_t i = 0; i < 30; ++i) {
    script.receives(kClient, script.does(1, "pushes change {a}", i));
  }
  script.does(kClient, "reads its cache");
  script.fails("the cache is wrong");
  EXPECT_THAT(script.story(), Contains("n2: pushes change 7; sends data to c1"));
  EXPECT_THAT(script.story(), Contains("n1: pushes change 29; sends data to c1"));
}

TEST(Story, HasTheLogOfASystemWithoutRecords) {
  Script script;
  const std::uint64_t event = script.event(2);
  script.run.trace.texts.push_back({.event = event, .node = 2, .text = "lease taken twice"});
  script.event(2);
  script.fails("two holders");
  EXPECT_THAT(script.story(), Contains("n2: logs \"lease taken twice\""));
}

TEST(Story, HasOneLineForWorkThatWaitsForTheDisk) {
  Script script;
  const std::uint64_t first = script.does(1, "votes");
  script.event(1, first);
  script.record("disk.sync", "syncs");
  script.fails("two votes");
  EXPECT_EQ(script.story().front(), "n1: votes; syncs");
  EXPECT_THAT(story_of(script.run, {}).front().other_events, ::testing::ElementsAre(first));
}

TEST(Story, HasTheBytesAndNamesThatALossOfPowerTook) {
  Script script;
  script.routine();
  script.event(2);
  for (const std::uint64_t bytes : {7, 4096, 12}) {
    script.record("disk.bytes_lost", "loses {c} bytes");
    script.run.trace.records.back().numbers[2] = bytes;
  }
  script.record("disk.name_lost", "loses a change of a directory");
  script.routine();
  script.does(1, "halts");
  script.fails("n1 has halted");
  EXPECT_THAT(
      script.story(),
      Contains(::testing::MatchesRegex("n2: loses 4096 bytes; loses .*directory.*; and 2 more")));
}

TEST(Story, LacksThePreparationOfTheRun) {
  Script script;
  script.record("disk.swapped", "disk is replaced by another one");
  script.run.trace.records.back().node = 1;
  script.does(1, "runs its setup");
  script.fails("n1 has ended");
  EXPECT_THAT(script.story(), Not(Contains(HasSubstr("is replaced"))));
  EXPECT_THAT(script.story(), Contains("n1: runs its setup")) << "it has failed there";

  for (int i = 0; i < 50; ++i) script.event(0);
  script.record("run.faults_begin", "the faults begin");
  script.does(1, "halts");
  script.fails("n1 has ended");
  EXPECT_THAT(script.story(),
              ::testing::ElementsAre("n1: halts", "the run fails (safety): n1 has ended"));
}

TEST(Story, LacksTheReplacementOfTheHostOfACommand) {
  Script script;
  script.event(1);
  script.record("disk.bytes_lost", "loses bytes of the former disk");
  script.record("command.begins", "the check begins");
  script.run.trace.records.back().node = 0;
  script.does(1, "reads a file");
  script.fails("the check fails");
  EXPECT_THAT(script.story(), ::testing::ElementsAre("n1: reads a file",
                                                     "the run fails (safety): the check fails"));
}

TEST(Story, BeforeAnyOtherRunHasEachFaultAndSaysSo) {
  const Why why{.story = first_story_of(late_message(true).run), .is_preliminary = true};
  EXPECT_THAT(story_text(why), AllOf(HasSubstr("fault 4"), HasSubstr("fault 5")));
  EXPECT_THAT(story_section(*parse_why(why_json(why))), HasSubstr("may not need"));
}

TEST(Story, IsEmptyWithoutTheBeginningOfTheTrace) {
  Script script = late_message(true);
  script.run.trace.first = 1;
  EXPECT_THAT(script.story(), ::testing::IsEmpty());
}

}  // namespace
}  // namespace plumbline::reports
