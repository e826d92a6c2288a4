// What a complete trace holds beside its records, as reports read it.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "nodes/world/log.h"
#include "reports/run/trace_reader.h"
#include "scenarios/run/fault_text.h"
#include "scenarios/run/short_status.h"
#include "sim/trace/trace_details.h"
#include "tests/sim/script_node.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kReceivedPing{"test.received_ping", trace::Probe::Need::kOptional};

// Node 1 sends one message to node 2, at 1 s.
class CompleteTrace : public ::testing::Test {
 protected:
  CompleteTrace() {
    sim::add_started(simulation_, 1, sim::task([this](Yield& yield, World& world) {
                       sender_ = &world;
                       world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
                       world.transport.send(sim::kTwo, {"ping", 3, 4}, "x");
                     }));
    sim::add_started(simulation_, 2, [](World& world) {
      world.transport.set_receiver(
          [&world](NodeId, BytesView) { world.trace.reached(kReceivedPing); });
    });
  }

  reports::Trace read() const {
    return reports::parse_trace(simulation_.trace().bytes(), "t").value();
  }

  std::string last_text() const {
    const reports::Trace trace = read();
    const reports::TraceRecord copy = trace.records.back();
    return trace.text_of(copy);
  }

  void expect_arrival_scheduled_by_sending() {
    simulation_.run_for(seconds(1));
    const reports::Trace trace = read();
    ASSERT_EQ(trace.events.size(), simulation_.events() + 1);
    ASSERT_EQ(trace.arrivals.size(), 1U);
    const reports::TraceEvent& arrival = trace.events.back();
    EXPECT_EQ(arrival.node, 2U);
    EXPECT_EQ(arrival.time_ns, trace.records.back().time_ns);
    EXPECT_EQ(arrival.scheduled_by, trace.records[trace.arrivals[0].sent_after - 1].event);
    EXPECT_THAT(arrival.probes, ::testing::ElementsAre("test.received_ping"));
    EXPECT_THAT(
        last_text(),
        ::testing::StartsWith("receives ping(3, 4) from n1, 1 byte, sent at 1.000000 s; delayed"));
  }

  sim::Simulation simulation_{{.trace = {.keep = sim::TraceMemory::Keep::kAll}}};
  World* sender_ = nullptr;
};

TEST_F(CompleteTrace, MessageForPausedNodeIsScheduledByItsSending) {
  simulation_.pause(sim::kTwo);
  simulation_.schedule(TrueTime{} + seconds(2), [this] { simulation_.resume(sim::kTwo); });
  simulation_.run_for(seconds(2));
  expect_arrival_scheduled_by_sending();
}

TEST_F(CompleteTrace, CloggedMessageIsScheduledByItsSending) {
  simulation_.set_link(sim::kOne, sim::kTwo, {.clogged = true});
  simulation_.schedule(TrueTime{} + seconds(2),
                       [this] { simulation_.set_link(sim::kOne, sim::kTwo, {}); });
  simulation_.run_for(seconds(2));
  expect_arrival_scheduled_by_sending();
}

TEST_F(CompleteTrace, SimilarLinesSurviveTheFile) {
  const std::vector<std::string> lines = {"aéb", "aèb", "aĨb", "aĨb", "aa", "aaa", "a", "\"\\\t"};
  for (const std::string& line : lines) log_text(*sender_, line);
  std::vector<std::string> found;
  for (const reports::TraceText& text : read().texts) found.push_back(text.text);
  EXPECT_EQ(found, lines);
}

TEST_F(CompleteTrace, OldestLinesAreDroppedAtTheLimit) {
  using sim::TraceTexts;
  log_text(*sender_, "first");
  const std::string line(TraceTexts::kLineBytesMax - TraceTexts::kLineCost, 'x');
  const std::size_t count = TraceTexts::kBytesMax / TraceTexts::kLineBytesMax;
  for (std::size_t i = 0; i < count; ++i) log_text(*sender_, line);
  log_text(*sender_, "last");
  const reports::Trace trace = read();
  ASSERT_EQ(trace.texts.size(), count);
  EXPECT_EQ(trace.texts.back().text, "last");
  EXPECT_THAT(trace.notes, ::testing::ElementsAre(::testing::HasSubstr("lacks 2 early lines")));
}

TEST_F(CompleteTrace, PackedNumbersHaveWords) {
  simulation_.set_disk_faults(sim::kOne,
                              {.sync_error_ppm = 2'500, .full = true, .slow_percent = 300});
  EXPECT_EQ(last_text(),
            "its disk fails 0.25 % of syncs, is full, has 300 % of its normal latency");
  simulation_.set_disk_faults(sim::kOne, {});
  EXPECT_EQ(last_text(), "its disk works normally again");
  simulation_.set_clock_rate(sim::kOne, -20'000);
  EXPECT_EQ(last_text(), "its clock runs 2 % slow");
  simulation_.freeze_wall_clock(sim::kOne);
  EXPECT_EQ(last_text(), "its wall clock stops");
  simulation_.set_link(sim::kOne, sim::kTwo, {.loss_ppm = 10'000, .duplicate_ppm = 500'000});
  EXPECT_EQ(last_text(), "link n1 to n2 loses 1 % of messages, repeats 50 % of messages");
}

TEST_F(CompleteTrace, ErrorsHaveTheNamesOfErrc) {
  static constexpr trace::Kind kError{"test.error", "{a:error}"};
  for (std::uint64_t code = 0; code <= static_cast<std::uint64_t>(Errc::kUnsupported); ++code) {
    simulation_.tell(kError, code);
    EXPECT_EQ(last_text(), name_of(static_cast<Errc>(code)));
  }
}

TEST(ShortStatus, KeepsOnlyRoleAndTerm) {
  const std::pair<const char*, const char*> cases[] = {
      {"Leader of term 3, commit 17", "leader, term 3"},
      {"leader=2 state=follower current_term=4 log=9", "follower, term 4"},
      {"no leader, candidate, view 2", "candidate, view 2"},
      {"role: tail, 7 keys", "tail"},
      {"syncing, 12 left", "syncing"},
      {"5 writes, last abc", "running"},
      {"", "running"}};
  for (const auto& [line, status] : cases) EXPECT_EQ(shorten_status(line, "running"), status);
}

TEST(FaultText, AmountHasItsUnit) {
  const auto text = [](FaultKind kind, std::int64_t amount) {
    return describe_amount({.kind = kind, .amount = amount});
  };
  EXPECT_EQ(text(FaultKind::kOneWayDelay, -1'500), "up to 1.5 ms, incoming");
  EXPECT_EQ(text(FaultKind::kLoss, 200'000), "20 %");
  EXPECT_EQ(text(FaultKind::kBitRot, 1), "1 bit");
  EXPECT_EQ(text(FaultKind::kAddMember, 1), "learner");
  EXPECT_EQ(text(FaultKind::kKill, 0), "");
}

}  // namespace
}  // namespace plumbline::scenarios
