// The rules of strict runs, on a system whose mistakes each test chooses.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "nodes/base/ledger_marks.h"
#include "nodes/fiber/sync.h"
#include "tests/scenarios_run/scripted_client.h"
#include "tests/scenarios_run/small_run.h"

namespace plumbline::scenarios {
namespace {

using testing::HasSubstr;

struct Hoarder : Node {
  std::vector<marks::Holding> held;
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
  EXPECT_GE(excused.excuses.at("a request fails near a fault"), 9U);
  scenario.faults.front().duration = milliseconds(500);
  EXPECT_EQ(result().property, "failure-has-cause");
}

TEST_F(StrictRuns, AFaultExcusesOnlyRequestsThatNeedItsNodes) {
  succeeds_at = [this](Duration now) {
    if (now < seconds(5) || now > seconds(6)) return true;
    marks::begin_request(this, "n2", "PUT /k");
    marks::end_request(this, marks::Answer::kFailed, "busy");
    return true;
  };
  const auto passes_with_pause_of = [&](const std::vector<std::uint32_t>& nodes) {
    scenario.faults = {fault(1, FaultKind::kPause, seconds(4), seconds(2), nodes)};
    return result().verdict == RunVerdict::kPass;
  };
  scenario.cluster.nodes = 4;
  EXPECT_TRUE(passes_with_pause_of({3}));
  system.needs = {.each = {NodeId(1)}, .dispensable = 1};
  EXPECT_FALSE(passes_with_pause_of({3}));
  EXPECT_TRUE(passes_with_pause_of({1}));
  EXPECT_TRUE(passes_with_pause_of({2}));
  EXPECT_TRUE(passes_with_pause_of({3, 4}));
  system.allowances = {{.name = "a put asks all nodes", .needs_fault = true}};
  EXPECT_TRUE(passes_with_pause_of({3}));
  scenario.faults = {};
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

TEST_F(StrictRuns, ADutyIsJudgedBothWays) {
  const auto until = [](Duration end) -> Duty::Find {
    return [end](SimCluster& cluster, NodeId) {
      return cluster.now() < TrueTime{} + end ? std::optional<std::string>("is odd") : std::nullopt;
    };
  };
  system.duties = {{"a chore", until(seconds(25))}};
  EXPECT_EQ(result().verdict, RunVerdict::kPass);
  system.duties = {{"a chore", until(seconds(60))}};
  EXPECT_EQ(result().property, "work-is-done");
  system.duties = {{"a chore", {}, until(seconds(1))}};
  EXPECT_EQ(result().property, "work-has-cause");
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
  system.duties = {{"a chore", undone, {}, step}};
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
