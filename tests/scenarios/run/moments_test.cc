// Faults at rare moments, on a system of three nodes whose code each test gives.

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <set>

#include "nodes/base/marks.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/explain/named_meetings.h"
#include "scenarios/run/fault_text.h"
#include "scenarios/run/run_directory.h"
#include "tests/scenarios/run/small_run.h"
#include "tests/sim/script_node.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kOftenReached{"test.often", trace::Probe::Need::kOptional};
const trace::Probe kSeldomReached{"test.seldom", trace::Probe::Need::kOptional};

class RareMoments : public ::testing::Test {
 protected:
  // Node 2 calls `step` every 10 ms. The faults end at 4 s.
  RunResult run_with(const Fault& fault, std::uint64_t seed = 1) {
    const System system{
        .name = "script", .make_node = [this](NodeContext context) {
          return std::make_unique<sim::ScriptNode>(
              context.world, sim::task([this](Yield& yield, World& world) { live(yield, world); }));
        }};
    RunRequest request{.system = &system, .seed = seed};
    request.scenario.mode = Mode::kSafety;
    request.scenario.duration_ms = 5'000;
    request.scenario.clock.drift_ppm_max = 0;
    request.scenario.network.slow_ppm = 0;
    request.scenario.faults = further_faults_;
    request.scenario.faults.push_back(fault);
    arrivals_.clear();
    SimRun run(request);
    run_ = &run;
    run.run();
    return run.break_off();
  }

  void live(Yield& yield, World& world) {
    world.transport.set_receiver(
        [this](NodeId, BytesView text) { arrivals_[Bytes(text)].push_back(now()); });
    if (world.self == sim::kOne) return serve(yield, world);
    for (int n = 0; world.self == sim::kTwo; ++n) {
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(10));
      step_(yield, world, n);
    }
  }

  // Notes each byte of one connection.
  void serve(Yield& yield, World& world) {
    const auto listener = world.streams.listen({"n1", 1});
    const auto stream = (*listener)->accept(yield);
    for (std::array<char, 1> byte{}; (*stream)->read(yield, byte);) {
      arrivals_[Bytes(1, byte[0])].push_back(now());
    }
  }

  Duration now() const { return run_->simulation().now() - TrueTime{}; }

  static Fault lasting(FaultKind kind, std::int64_t amount, std::string only) {
    return {
        .id = 1, .kind = kind, .duration = seconds(4), .amount = amount, .only = std::move(only)};
  }
  static Fault pause_at(Trigger trigger) {
    Fault pause = fault(1, FaultKind::kPause, milliseconds(900), milliseconds(50), {1});
    pause.trigger = std::move(trigger);
    return pause;
  }

  std::function<void(Yield&, World&, int)> step_ = [](Yield&, World& world, int n) {
    const bool is_rare = n % 100 == 99;
    world.trace.reached(is_rare ? kSeldomReached : kOftenReached);
    world.transport.send(NodeId(is_rare ? 3 : 1), {is_rare ? "vote" : "heartbeat"},
                         std::to_string(n));
  };
  std::map<Bytes, std::vector<Duration>> arrivals_;
  std::vector<Fault> further_faults_;
  SimRun* run_ = nullptr;
};

TEST_F(RareMoments, ProbeTriggersAFaultOfItsNodeOrItsPeer) {
  for (const bool at_peer : {false, true}) {
    const FaultPeriod period =
        run_with(pause_at({.probe = "test.seldom", .at_peer = at_peer})).fault_periods.at(0);
    EXPECT_EQ(period.started, TrueTime{} + seconds(1));
    EXPECT_EQ(period.fault.nodes, std::vector{at_peer ? 3U : 2U});
    EXPECT_EQ(describe_meeting(period.fault, period.met),
              at_peer ? "when its peer reached test.seldom" : "when it reached test.seldom");
  }
}

TEST_F(RareMoments, NamedProbeThatIsNeverReachedCountsAsAFaultWithoutEffect) {
  const FaultTally tally = run_with(pause_at({.probe = "test.never"})).faults.at(FaultKind::kPause);
  EXPECT_EQ(tally.drawn, 1U);
  EXPECT_EQ(tally.struck, 0U);
}

TEST_F(RareMoments, ProbeOfOneStepInAHundredTriggersManyOfTheFaults) {
  int seldom = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    for (const FaultPeriod& period : run_with(pause_at({}), seed).fault_periods) {
      seldom += period.met.at(0) == "test.seldom" ? 1 : 0;
    }
  }
  EXPECT_GE(seldom, 8);
}

TEST_F(RareMoments, MessagesOfOneKindArriveLateOrAgainButWithinTheFault) {
  for (const FaultKind kind : {FaultKind::kLateMessage, FaultKind::kLateDuplicate}) {
    run_with(lasting(kind, 1'000, "vote"));
    const std::vector<Duration>& vote = arrivals_["99"];
    ASSERT_EQ(vote.size(), kind == FaultKind::kLateMessage ? 1U : 2U);
    EXPECT_GT(vote.back(), milliseconds(1'070));
    EXPECT_LE(vote.back(), seconds(4));
    EXPECT_LT(arrivals_["100"].back(), milliseconds(1'020));
  }
}

TEST_F(RareMoments, LateCallHoldsUpItsConnectionAndKeepsTheOrder) {
  step_ = [](Yield& yield, World& world, int) {
    const auto stream = world.streams.connect(yield, {"n1", 1});
    for (const char* call : {"a", "b", "c"}) {
      marks::name_call("n1", call);
      EXPECT_TRUE((*stream)->write(yield, call).ok());
    }
    yield.suspend();
  };
  Duration latest;
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    run_with(lasting(FaultKind::kLateMessage, 1'000, "b"), seed);
    EXPECT_LT(arrivals_["a"].at(0), milliseconds(20));
    EXPECT_LE(arrivals_["b"].at(0), arrivals_["c"].at(0));
    latest = std::max(latest, arrivals_["b"].at(0));
  }
  EXPECT_GT(latest, milliseconds(90));
}

TEST_F(RareMoments, MarksActOnlyDuringTheirFault) {
  Duration last_stall;
  Duration last_path;
  step_ = [&](Yield& yield, World&, int) {
    const Duration before = now();
    marks::may_stall(yield, "test.point");
    if (now() > before) last_stall = now();
    if (marks::unusual("test.path")) last_path = now();
  };
  run_with(lasting(FaultKind::kStall, 60'000'000, "test.point"));
  EXPECT_GT(last_stall, milliseconds(400));
  EXPECT_LE(last_stall, seconds(4));
  EXPECT_EQ(last_path, Duration{});
  run_with(lasting(FaultKind::kUnusualPath, 1'000'000, "test.path"));
  EXPECT_EQ(last_path, milliseconds(3'990));
  EXPECT_FALSE(marks::unusual("test.path"));
}

TEST_F(RareMoments, TaskThatLosesAnAnswerGoesOnAtOnceOrMuchLater) {
  std::vector<Duration> waits;
  int kept = 0;
  step_ = [&](Yield& yield, World&, int) {
    const Duration before = now();
    if (!marks::loses_answer(yield, "test.call")) return static_cast<void>(++kept);
    EXPECT_LE(now(), seconds(4));
    waits.push_back(now() - before);
  };
  run_with(lasting(FaultKind::kStall, 500'000, ""));
  EXPECT_TRUE(waits.empty());
  kept = 0;
  for (std::uint64_t seed = 1; seed <= 4; ++seed)
    run_with(lasting(FaultKind::kLostAnswer, 500'000, ""), seed);
  ASSERT_FALSE(waits.empty());
  EXPECT_EQ(std::ranges::min(waits), Duration());
  EXPECT_EQ(std::ranges::max(waits), milliseconds(500));
  EXPECT_GT(kept, 10 * std::ssize(waits));
}

TEST_F(RareMoments, HeldTaskGoesOnOnlyWhenItsFaultHasBegun) {
  Duration held;
  step_ = [&](Yield& yield, World&, int n) {
    const Duration before = now();
    if (n == 99) marks::may_stall(yield, "test.point");
    held = std::max(held, now() - before);
  };
  Fault reset = fault(1, FaultKind::kResetConnections, milliseconds(1), {}, {1});
  reset.trigger = {.probe = "test.point", .delay = milliseconds(30), .holds_task = true};
  const FaultPeriod period = run_with(reset).fault_periods.at(0);
  EXPECT_EQ(held, milliseconds(30));
  EXPECT_EQ(period.started, TrueTime{} + milliseconds(1'030));
  EXPECT_EQ(period.fault.nodes, std::vector{2U});
}

TEST_F(RareMoments, WindowThatOpensOnceIsHitAboutAsOftenAsOneThatOpensAllTheTime) {
  step_ = [](Yield& yield, World&, int n) {
    marks::may_stall(yield, "test.often");
    if (n == 20) marks::may_stall(yield, "test.once");
  };
  for (std::uint32_t id = 2; id <= 32; ++id) {
    further_faults_.push_back(fault(id, FaultKind::kResetConnections, milliseconds(1), {}, {1}));
    further_faults_.back().trigger = {.holds_task = true};
  }
  std::map<std::string, int> hits;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    for (const FaultPeriod& period : run_with(pause_at({.holds_task = true}), seed).fault_periods)
      ++hits[period.met.at(0)];
  }
  EXPECT_GE(hits["test.once"], 8);
  EXPECT_LE(hits["test.often"], 4 * hits["test.once"]);
  EXPECT_GE(hits["script after a sleep"], 8) << "a port needs no mark";
}

TEST_F(RareMoments, PowerFailsBetweenAnyTwoDiskCallsOfOneWorkerCall) {
  int made = 0;
  step_ = [&](Yield& yield, World& world, int n) {
    if (n != 50 || world.incarnation.value != 1) return;
    world.workers.run(yield, [&] {
      while (made < 4 && world.disk.make_directory(Yield::never(), std::to_string(made)).ok())
        ++made;
    });
  };
  Fault loss = fault(1, FaultKind::kPowerLoss, milliseconds(1), milliseconds(50), {1});
  loss.trigger = {
      .probe = "script before a worker call", .delay = milliseconds(5), .holds_task = true};
  std::set<int> counts;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    made = 0;
    EXPECT_EQ(run_with(loss, seed).fault_periods.at(0).fault.nodes, std::vector{2U});
    counts.insert(made);
  }
  EXPECT_EQ(counts, (std::set{0, 1, 2, 3, 4}));
}

TEST(Rush, ClientsHurryToOneKeyWhileTheTaskIsHeld) {
  RunRequest request = small_request();
  request.scenario.workloads = {workload("register", 4)};
  request.scenario.workloads[0].keys = 50;
  request.scenario.workloads[0].think_ms = 700;
  request.scenario.faults = {fault(1, FaultKind::kStall, seconds(2), milliseconds(300), {1})};
  request.scenario.faults[0].amount = 1;
  request.scenario.faults[0].trigger = {.probe = "replica.before_apply", .holds_task = true};
  SimRun whole(request);
  whole.run();
  const RunResult result = whole.judge();
  EXPECT_EQ(result.verdict, RunVerdict::kPass) << result.sentence;
  const FaultPeriod& period = result.fault_periods.at(0);
  std::map<std::string, int> calls_by_key;
  for (const checker::Operation& one : whole.cluster().recorder().history().operations) {
    if (one.invoked_at > period.started.ns && one.invoked_at < period.ended.ns)
      ++calls_by_key[std::string(one.key)];
  }
  EXPECT_GE(std::ranges::max(calls_by_key | std::views::values), 3);
}

TEST(NamedMeetings, TriggerThatNamesItsProbeFiresAtTheSameTime) {
  RunRequest request = small_request();
  request.scenario.duration_ms = 12'000;
  request.scenario.faults[0].trigger.emplace();
  const RunFile file = run_file(request, "");
  const auto outcome = [](const RunFile& one) {
    return outcome_of(ForkPool({}).run_all({trial_job(map_only(), one)}).front());
  };
  const RunOutcome picked = outcome(file);
  const RunFile named = with_named_meetings(file, picked).at(0);
  EXPECT_EQ(named.scenario.faults[0].trigger->probe, picked.meetings.at(1).names.at(0));
  EXPECT_EQ(outcome(named).meetings.at(1).started, picked.meetings.at(1).started);
}

}  // namespace
}  // namespace plumbline::scenarios
