// The rules of strict runs, on a system whose mistakes each test chooses.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "nodes/base/budget.h"
#include "nodes/base/ledger_marks.h"
#include "nodes/base/why.h"
#include "nodes/fiber/sync.h"
#include "nodes/log/space.h"
#include "scenarios/run/reasons.h"
#include "scenarios/stores/raft/allowances.h"
#include "scenarios/stores/raft/reasons.h"
#include "scenarios/workload/client_loop.h"
#include "tests/scenarios/run/scripted_client.h"
#include "tests/scenarios/run/small_run.h"

namespace plumbline::scenarios {
namespace {

using testing::HasSubstr;

struct Hoarder : Node {
  std::vector<marks::Holding> held;
  Budget::Share share;
  log::Space space{1024};
};

class StrictRuns : public testing::Test {
 protected:
  StrictRuns() {
    system.make_node = [this](NodeContext context) {
      auto node = std::make_unique<Hoarder>();
      context.world.tasks.spawn("work", [this, &world = context.world, &own = *node](Yield& yield) {
        for (;; each_second(world, own))
          world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
      });
      return node;
    };
    const auto script = [this](Yield&, ClientContext& context, std::uint64_t) {
      return succeeds_at(context.recorder.now() - TrueTime{});
    };
    system.workloads = {{"script", "", [script](ClientContext context) {
                           return std::make_unique<ScriptedClient>(context, script);
                         }}};
    scenario.workloads = {{.kind = "script", .operations = 100, .think_ms = 100}};
    scenario.duration_ms = 20'000;
    scenario.quiet_ms = 10'000;
    scenario.settle_ms = 1'000;
    scenario.network.slow_ppm = 0;
    scenario.strict = scenario.reload = true;
  }

  RunResult result() {
    RunRequest request;
    request.system = &system;
    request.scenario = scenario;
    return run(request);
  }

  void refuse_in_the_sixth_second() {
    succeeds_at = [](Duration now) { return now < seconds(5) || now > seconds(6); };
  }

  // `named` are the reasons that a server gives to its texts meanwhile.
  void answer_in_the_sixth_second(marks::Answer answer, const char* detail,
                                  const std::map<Why, const char*>& named = {}) {
    succeeds_at = [=, this](Duration now) {
      if (now < seconds(5) || now > seconds(6)) return true;
      marks::begin_request(this, "n2", "PUT /k");
      for (const auto& [why, text] : named) because(why, text);
      marks::end_request(this, answer, detail);
      return true;
    };
  }

  System system{.name = "scripted"};
  Scenario scenario;
  std::function<bool(Duration)> succeeds_at = [](Duration) { return true; };
  std::function<void(World&, Hoarder&)> each_second = [](World&, Hoarder&) {};
};

TEST_F(StrictRuns, ARefusalWithoutAFaultFailsOnlyAStrictRun) {
  refuse_in_the_sixth_second();
  EXPECT_EQ(result().property, "failure-has-cause");
  scenario.strict = false;
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
}

TEST_F(StrictRuns, AFaultExcusesRefusalsUntilTheSystemHasSettled) {
  refuse_in_the_sixth_second();
  scenario.faults = {fault(1, FaultKind::kPause, seconds(4), milliseconds(1'100), {1})};
  const RunResult excused = result();
  EXPECT_EQ(excused.verdict, RunVerdict::kPass) << excused.sentence;
  EXPECT_GE(excused.excuses.at("a request is not served while faults or losses go on"), 9U);
  scenario.faults.front().duration = milliseconds(500);
  EXPECT_EQ(result().property, "failure-has-cause");
}

TEST_F(StrictRuns, AFaultOnAnyNodeExcusesARefusalThatClaimsNoFact) {
  answer_in_the_sixth_second(marks::Answer::kFailed, "busy", {{why::kBacklog, "busy"}});
  scenario.faults = {fault(1, FaultKind::kPause, seconds(4), seconds(2), {3})};
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  scenario.faults = {};
  system.allowances = {{.name = "a put asks all nodes", .needs_fault = true}};
  EXPECT_EQ(result().property, "failure-has-cause");
}

TEST_F(StrictRuns, OnlyAServerThatTheClientCannotReachMayFailIt) {
  answer_in_the_sixth_second(marks::Answer::kFailed, "connection refused");
  scenario.cluster.nodes = 4;  // the client reaches n2 last
  scenario.workloads.front().servers_reached = 3;
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  scenario.workloads.front().servers_reached = 4;
  EXPECT_EQ(result().property, "failure-has-cause");
}

TEST_F(StrictRuns, ARefusalPassesOnlyIfItsReasonWasTrue) {
  constexpr Why kFull{"its disk was full"};
  const auto observe = [](const SimCluster& cluster, NodeId node, Facts& facts) {
    facts.flags = cluster.simulation().disk_faults(node).full ? 1 : 0;
  };
  const auto was_full = [](const Refused& one) { return one.had(1, one.request.server); };
  system.reasons = std::make_shared<Reasons>(Reasons{{observe}, {{kFull, was_full}}});
  answer_in_the_sixth_second(marks::Answer::kFailed, "507 no space", {{kFull, "no space"}});
  scenario.faults = {fault(1, FaultKind::kDiskFull, seconds(3), seconds(4), {2})};
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  scenario.faults.front().kind = FaultKind::kPause;
  EXPECT_THAT(result().sentence, HasSubstr("it is not true that its disk was full"));
  system.allowances = {{.name = "a wait", .only_outages = true}};
  EXPECT_EQ(result().property, "failure-has-cause");
  system.allowances.front().only_outages = false;
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
}

TEST_F(StrictRuns, ANodeMayLackSpaceOnlyFromItsFaultToTheFinalPhase) {
  scenario.faults = {fault(1, FaultKind::kDiskFull, seconds(3), seconds(2), {2})};
  SimRun whole({.system = &system, .scenario = scenario});
  whole.run();
  const auto may_lack_space = [&](std::uint32_t node, int second) {
    const TrueTime at = TrueTime{} + seconds(second);
    return whole.cluster().excuses().may_lack_space(NodeId(node), at, at);
  };
  EXPECT_TRUE(may_lack_space(2, 4));
  EXPECT_FALSE(may_lack_space(1, 4));
  EXPECT_FALSE(may_lack_space(2, 2));
  EXPECT_FALSE(may_lack_space(2, 7));
}

TEST_F(StrictRuns, ADeclinedRequestNeedsAModel) {
  answer_in_the_sixth_second(marks::Answer::kDeclined, "no");
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  system.reasons =
      std::make_shared<Reasons>(Reasons{.has_model = [](const Refused&) { return false; }});
  EXPECT_THAT(result().sentence, HasSubstr("no fault explains that"));
}

TEST_F(StrictRuns, WordsGiveARefusalNoReason) {
  system.reasons =
      std::make_shared<Reasons>(Reasons{.has_model = [](const Refused&) { return false; }});
  system.allowances = {{.name = "a wait", .only_outages = true, .reasons = {why::kLate}}};
  const char* const answer = "500 the parser has timed out";
  answer_in_the_sixth_second(marks::Answer::kFailed, answer, {{why::kLate, "request timed out"}});
  EXPECT_THAT(result().sentence, HasSubstr("no fault explains that"));
  answer_in_the_sixth_second(marks::Answer::kFailed, "504 too slow", {{why::kLate, "too slow"}});
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
}

TEST_F(StrictRuns, SilenceIsJudgedOnlyBeforeAndAfterTheFaults) {
  answer_in_the_sixth_second(marks::Answer::kFailed, "the connection has broken");
  const Fault early = fault(1, FaultKind::kPause, seconds(1), seconds(1), {1});
  const Fault late = fault(2, FaultKind::kPause, seconds(8), seconds(1), {1});
  scenario.faults = {early, late};
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  for (const Fault& one : {early, late}) {
    scenario.faults = {one};
    EXPECT_EQ(result().property, "failure-has-cause");
  }
}

// Only the choices of its fourth operation lead to the rare request, which fails after the faults.
struct RareClient : ClientLoop {
  using ClientLoop::ClientLoop;

  void operate(Yield& /*yield*/, std::uint64_t n) override {
    if (key_for("kind", n).hash() != key_for("kind", 3).hash()) return;
    marks::begin_request(this, "n1", "rare");
    marks::end_request(this,
                       context_.faults_over ? marks::Answer::kFailed : marks::Answer::kServed);
  }
};

TEST_F(StrictRuns, TheLastRoundRepeatsARareForm) {
  system.workloads.front().make_client = [](ClientContext context) {
    return std::make_unique<RareClient>(context);
  };
  EXPECT_TRUE(result().skipped.contains("the last round lacks rare"));
  system.repeats_choices = true;
  EXPECT_THAT(result().sentence, HasSubstr("sent rare to n1"));
}

struct GreetingClient : ClientLoop {
  using ClientLoop::ClientLoop;

  void operate(Yield& /*yield*/, std::uint64_t /*n*/) override {}
  void before_first_operation(Yield& /*yield*/) override {
    marks::begin_request(this, "n1", "hello");
    marks::end_request(this,
                       context_.faults_over ? marks::Answer::kFailed : marks::Answer::kServed);
  }
};

TEST_F(StrictRuns, AClientRestartsToRepeatWhatItSendsOnlyAtItsStart) {
  system.workloads.front().make_client = [](ClientContext context) {
    return std::make_unique<GreetingClient>(context);
  };
  EXPECT_TRUE(result().skipped.contains("the last round lacks hello"));
  system.repeats_choices = true;
  EXPECT_THAT(result().sentence, HasSubstr("sent hello to n1"));
}

TEST_F(StrictRuns, OneShareThatIsKeptIsALeak) {
  Budget budget;
  each_second = [&](World&, Hoarder& node) { (node.share = budget.take(3)).reset(); };
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  each_second = [&](World&, Hoarder& node) { node.share = budget.take(3); };
  EXPECT_EQ(result().sentence, "with idle clients, n1 still has 1 shares of budgets");
  EXPECT_EQ(budget.used(), 0U);
}

TEST_F(StrictRuns, AClaimOfDiskSpaceThatIsKeptIsALeak) {
  each_second = [](World&, Hoarder& node) { node.space.end(node.space.claim(5)); };
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  each_second = [](World&, Hoarder& node) { node.space.use(node.space.claim(5), 5); };
  EXPECT_THAT(result().sentence, HasSubstr(log::Space::kNameInBooks));
}

TEST_F(StrictRuns, AStoreMayRefuseOnlyAMessageBeyondTheDocumentedSize) {
  system.allowances = allowances_of("map");
  scenario.workloads.front().value_bytes = 900'000;
  const auto refuse = [this](const char* text) {
    answer_in_the_sixth_second(marks::Answer::kFailed, text, {{why::kLargeMessage, text}});
    return result();
  };
  EXPECT_EQ(refuse("received a message of 2097153 bytes").verdict, RunVerdict::kPass);
  EXPECT_EQ(refuse("received a message of 2097152 bytes").property, "failure-has-cause");
  EXPECT_EQ(refuse("request is too large").property, "failure-has-cause");  // of one value
}

TEST_F(StrictRuns, ASmallDiskExcusesAnUnknownOutcomeOnlyAfterItWasFull) {
  system.allowances = allowances_of("map");
  scenario.disk.capacity_kib = 1'000;
  answer_in_the_sixth_second(marks::Answer::kFailed, "unknown",
                             {{why::kUnknownOutcome, "unknown"}});
  Duration full_until = seconds(6);
  const auto observe = [&](const SimCluster& cluster, NodeId, Facts& facts) {
    if (cluster.now() < TrueTime{} + full_until) facts.flags = kIsFull;
  };
  system.reasons = std::make_shared<Reasons>(Reasons{{observe}});
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  full_until = seconds(2);
  EXPECT_EQ(result().property, "failure-has-cause");
}

TEST_F(StrictRuns, SpillsExcuseATimeoutOnlyForAsLongAsTheyTake) {
  system.allowances = allowances_of("mvcc");
  scenario.options = {{"slices", 0}, {"large_commit_bytes", 64}};
  const auto script = [this](Yield& yield, ClientContext& context, std::uint64_t n) {
    if (n != 50) return true;
    marks::begin_request(this, "n2", "KV/Put");
    context.world.tasks.sleep_until(yield, context.world.clock.now() + seconds(1));
    marks::give_reason(this, why::kLate);
    marks::end_request(this, marks::Answer::kFailed, "late");
    return true;
  };
  system.workloads.front().make_client = [script](ClientContext context) {
    return std::make_unique<ScriptedClient>(context, script);
  };
  scenario.disk.sync_us = 25'000;
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  scenario.disk.sync_us = 20'000;
  EXPECT_EQ(result().property, "failure-has-cause");
}

TEST_F(StrictRuns, AnAllowanceCoversOnlyItsForms) {
  refuse_in_the_sixth_second();
  system.allowances = {{.name = "a rest", .forms = {"read"}}};
  EXPECT_EQ(result().property, "failure-has-cause");
  system.allowances.front().forms = {"write"};
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
}

TEST_F(StrictRuns, ARetryHidesNoFailedAttempt) {
  succeeds_at = [this](Duration) {
    marks::begin_request(this, "n2", "PUT /k");
    marks::end_request(this, marks::Answer::kFailed, "busy");
    return true;
  };
  EXPECT_THAT(result().sentence, HasSubstr("sent PUT /k to n2"));
}

TEST_F(StrictRuns, TheLastRoundFindsARefusalThatOutlastsTheFaults) {
  succeeds_at = [](Duration now) { return now < seconds(9); };
  scenario.faults = {fault(1, FaultKind::kPause, seconds(8), seconds(2), {1})};
  const RunResult late = result();
  EXPECT_THAT(late.sentence, HasSubstr("sent write at 11."))
      << testing::PrintToString(late.excuses);
}

TEST_F(StrictRuns, WhatARestartFreesWasALeak) {
  each_second = [](World&, Hoarder& node) { node.held = {marks::hold("pins")}; };
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  each_second = [](World&, Hoarder& node) { node.held.push_back(marks::hold("pins")); };
  EXPECT_THAT(result().sentence, HasSubstr("pins, but needs only 0 after a restart"));
}

TEST_F(StrictRuns, TasksAreCountedWithoutMarks) {
  each_second = [](World& world, Hoarder&) {
    for (int i = 0; i < 2; ++i)
      world.tasks.spawn("wait", [](Yield& own) { fiber::Event().wait(own); });
  };
  EXPECT_EQ(result().property, "books-balance");
}

TEST_F(StrictRuns, ADutyIsJudgedOnlyAtRest) {
  const auto until = [](Duration end) -> Duty::Find {
    return [end](SimCluster& cluster, NodeId) {
      return cluster.now() < TrueTime{} + end ? std::optional<std::string>("is odd") : std::nullopt;
    };
  };
  system.duties = {{"a chore", until(seconds(25))}};
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  system.duties = {{"a chore", until(seconds(60))}};
  EXPECT_EQ(result().property, "work-is-done");
}

TEST_F(StrictRuns, SlowedWorkGetsMoreTimeOnlyWhileItAdvances) {
  const auto second = [](SimCluster& cluster) {
    return (cluster.now() - TrueTime{}).ns / seconds(1).ns;
  };
  const auto undone = [&](SimCluster& cluster, NodeId) {
    return second(cluster) < 60 ? std::optional<std::string>("is odd") : std::nullopt;
  };
  int steps = 60;
  const auto step = [&](SimCluster& cluster, NodeId) {
    return std::to_string(second(cluster) % steps);
  };
  system.duties = {{"a chore", undone, step}};
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  steps = 3;  // in a circle
  EXPECT_EQ(result().property, "work-is-done");
}

TEST_F(StrictRuns, AFullDiskExcusesNoHaltForAnotherReason) {
  each_second = [left = 5](World& world, Hoarder&) mutable {
    if (world.self == NodeId(1) && --left == 0) world.tasks.halt("a bug");
  };
  scenario.faults = {fault(1, FaultKind::kDiskFull, seconds(1), seconds(1), {1})};
  EXPECT_THAT(result().sentence, HasSubstr("a bug"));
}

TEST(RestoredStore, MustShowWhatTheFormerOneShowed) {
  RunRequest request = small_request();
  request.scenario.strict = request.scenario.restore = true;
  request.scenario.duration_ms += 10'000;
  request.scenario.quiet_ms += 10'000;
  const RunResult whole = run(request);
  EXPECT_EQ(whole.verdict, RunVerdict::kPass) << whole.sentence;
  EXPECT_EQ(whole.probes.at("run.restored_store_compared"), 1U);

  System forgetful = *request.system;
  forgetful.restorable->describe = [](Yield&, World&, const Scenario&, const Address& server) {
    return server.host == "n98" ? "a\n" : "a\nb\n";
  };
  request.system = &forgetful;
  EXPECT_EQ(run(request).sentence,
            R"(a restore has changed the store: it had "b", and has loaded nothing)");
}

}  // namespace
}  // namespace plumbline::scenarios
