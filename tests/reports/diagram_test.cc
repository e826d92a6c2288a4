#include "reports/diagram/diagram.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <functional>

#include "reports/diagram/packing.h"
#include "reports/run/run_page.h"
#include "tests/reports/diagram_fixture.h"
#include "tests/reports/markup_check.h"
#include "tests/reports/run_fixture.h"

namespace plumbline::reports {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::late_message_run;
using ::testing::Not;
using testing::ScriptedRun;
using testing::section_of;

// "n1 10 > n2 20 append: mishap", with times in microseconds.
std::vector<std::string> arrows_in(const RunFiles& run) {
  const Diagram diagram = diagram_of(run);
  std::vector<std::string> arrows;
  for (const Diagram::Arrow& arrow : diagram.arrows) {
    const Diagram::Event& sent = diagram.events.at(arrow.sent);
    arrows.push_back(diagram.lanes.at(sent.lane).name + " " + std::to_string(sent.at_ns / 1'000) +
                     " > " + diagram.lanes.at(arrow.to_lane).name + " " +
                     std::to_string(diagram.events.at(arrow.ended).at_ns / 1'000) + " " +
                     arrow.kind + (arrow.mishap.empty() ? "" : ": " + arrow.mishap));
  }
  return arrows;
}

// For each arrow, "h" if it is a heartbeat and "-" if it is not.
std::string heartbeats_in(const RunFiles& run) {
  std::string marks;
  for (const auto& arrow : diagram_of(run).arrows) marks += arrow.is_heartbeat ? 'h' : '-';
  return marks;
}

// Three questions with their answers. The receiver reacts to the last one.
std::string heartbeats_if_receiver(const std::function<void(ScriptedRun&)>& reacts) {
  ScriptedRun script;
  for (const std::int64_t us : {100, 200, 300}) {
    script.receive(us + 10, script.at(us, 1).send(2, "ask")).text(TraceText::Type::kLog, "asked");
    const auto answer = script.send(1, "answer");
    if (us == 300) reacts(script);
    script.receive(us + 20, answer);
  }
  return heartbeats_in(script.run);
}

TEST(Diagram, MessagesAndChunksBecomeArrowsThatNameTheirFaults) {
  EXPECT_THAT(arrows_in(late_message_run("append", 0)),
              ElementsAre("n1 150000 > n2 150000 probe: lost by fault 1 (kill)",
                          "c1 539000 > n1 540000 18 bytes", "n1 540000 > n2 541000 append",
                          "n2 541400 > n1 542000 done", "n1 542000 > c1 543000 18 bytes",
                          "n1 540000 > n3 1940000 append: delayed by fault 4 (delay)"));
}

TEST(Diagram, RepeatedMessageHasAnArrowForEachCopy) {
  ScriptedRun script;
  const auto sent = script.at(10, 1).send(2, "vote");
  script.receive(20, sent).receive(90, sent);
  script.mishap(TraceMishap::Type::kRepeated, 2).mishap(TraceMishap::Type::kDelayed, 3);
  EXPECT_THAT(arrows_in(script.run),
              ElementsAre("n1 10 > n2 20 vote",
                          "n1 10 > n2 90 vote: repeated by fault 2, delayed by fault 3"));
}

TEST(Diagram, ArrivalWithoutItsSendingGetsNoArrow) {
  ScriptedRun script;
  script.receive(20, script.at(10, 1).send(2, "vote"));
  for (const std::uint64_t sent_after : {0U, 6U, 1'000'000U}) {
    script.run.trace.arrivals[0].sent_after = sent_after;
    EXPECT_THAT(arrows_in(script.run), ElementsAre());
  }
  script.run.trace.arrivals.clear();
  const std::string page = run_page(script.run);
  EXPECT_THAT(page, HasSubstr("does not link arrivals to their senders"));
  EXPECT_THAT(page, Not(HasSubstr("class=\"banner\"")));
}

TEST(Diagram, DownAndPausedHideTheReportedStatus) {
  ScriptedRun script;
  script.at(1, 1).text(TraceText::Type::kStatus, "leader");
  script.at(2, 1).record("node.pause", "").at(3, 1).record("node.resume", "");
  script.at(4, 1).record("node.power_loss", "").at(5, 1).record("node.resume", "");
  script.at(6, 1).record("node.start", "").text(TraceText::Type::kStatus, "follower");
  const Diagram diagram = diagram_of(script.run);
  std::vector<std::string> statuses;
  for (const auto& status : diagram.lanes[1].statuses) statuses.push_back(status.text);
  EXPECT_THAT(statuses, ElementsAre("up", "leader", "paused", "leader", "down", "follower"));
}

TEST(Diagram, StepWithoutARecordGetsAnEvent) {
  ScriptedRun script;
  script.at(50, 2).step("its timer fires");
  const Diagram diagram = diagram_of(script.run);
  const Diagram::Event& event = diagram.events.at(diagram.steps.at(0));
  EXPECT_EQ(event.at_ns, 50'000);
  EXPECT_EQ(diagram.lanes[event.lane].name, "n2");
}

TEST(Diagram, FaultGetsExactTimesFromTheTrace) {
  ScriptedRun script;
  script.at(1'250, 0).record("fault.started", "").at(5'600, 1).record("own.last", "");
  script.run.faults = {{.id = "0", .start_ns = 1'000'000, .end_ns = 5'000'000}};
  const FaultPeriod fault = diagram_of(script.run).faults.at(0);
  EXPECT_EQ(fault.start_ns, 1'250'000);
  EXPECT_EQ(fault.end_ns, 5'600'000) << "it lasts until the run ends";
}

TEST(Heartbeats, ExchangeThatRepeatsAnIdleOneIsAHeartbeat) {
  EXPECT_EQ(heartbeats_if_receiver([](auto&) {}), "----hh");
}

TEST(Heartbeats, AnyEffectKeepsTheWholeExchange) {
  using enum TraceText::Type;
  EXPECT_EQ(heartbeats_if_receiver([](auto& n2) { n2.text(kState, "entry 2"); }), "------");
  EXPECT_EQ(heartbeats_if_receiver([](auto& n2) { n2.text(kLog, "news"); }), "------");
  EXPECT_EQ(heartbeats_if_receiver([](auto& n2) { n2.step("n2 ignores it"); }), "------");
  EXPECT_EQ(heartbeats_if_receiver([](auto& n2) {
              n2.at(315, 2, n2.run.trace.events.back().event).record("disk.write", "writes");
            }),
            "------");
  EXPECT_EQ(
      heartbeats_if_receiver([](auto& n2) { n2.receive(315, n2.write(ScriptedRun::kClient)); }),
      "-------");
}

TEST(Heartbeats, FirstLossAndEachDelayStayVisible) {
  ScriptedRun script;
  for (const int us : {10, 20}) script.receive(us + 1, script.at(us, 1).send(2, "beat"));
  for (const int us : {30, 40}) script.at(us, 1).lose(2, "beat", 1);
  for (const int us : {50, 60}) {
    script.receive(us + 9, script.at(us, 1).send(2, "beat")).mishap(TraceMishap::Type::kDelayed, 2);
  }
  EXPECT_EQ(heartbeats_in(script.run), "-h-h--");
}

TEST(PackedDiagram, TooLargeARunKeepsThePartWithTheFailure) {
  const RunFiles run = late_message_run("append", 300);
  const Diagram diagram = diagram_of(run);
  EXPECT_FALSE(pack_diagram(diagram, run, 100'000).part);
  const PackedDiagram cut = pack_diagram(diagram, run, 3'000);
  EXPECT_LE(cut.text.size(), 3'000U);
  ASSERT_TRUE(cut.part);
  EXPECT_TRUE(cut.part->contains(*run.at_ns));
}

TEST(RunPage, FaultThatHasEndedIsNamedWithItsLateMessage) {
  const std::string page = run_page(late_message_run());
  EXPECT_THAT(page, Not(HasSubstr("No fault")));
  EXPECT_THAT(section_of(page, "wrong"), HasSubstr("left n1 at 0.540 s and reached n3 at 1.940 s"));
  EXPECT_THAT(section_of(page, "mishaps"), HasSubstr("<td>delayed by fault 4 (delay)"));
  EXPECT_THAT(section_of(page, "logs"), HasSubstr("1.940000<td>n3<td>log<td>truncating for"));
  EXPECT_THAT(section_of(page, "nodes"), HasSubstr("n3<td>follower, term 1<td>log ends with"));
}

TEST(RunPage, RealRunHasNoWarningAboutItsTrace) {
  const testing::RunDirectory directory;
  testing::write_stale_read(directory, "k");
  std::filesystem::remove(directory.path() + "/trace.bin");
  EXPECT_THAT(run_page(directory.path()).value(), HasSubstr("the trace cannot be read"));
  directory.write("run.json", R"({"trace_hash":"0000000000000000"})");
  const std::string page = run_page(directory.path()).value();
  for (const char* text : {"class=\"banner\"", "simulated time", "trace hash"}) {
    EXPECT_THAT(page, Not(HasSubstr(text)));
  }
}

}  // namespace
}  // namespace plumbline::reports
