// The checks that any system gets, on a system whose mistakes each test chooses.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <string>

#include "scenarios/workload/dead_handles.h"
#include "tests/scenarios/run/scripted_client.h"
#include "tests/scenarios/run/small_run.h"

namespace plumbline::scenarios {
namespace {

using testing::HasSubstr;

struct StartCounter : Node {
  explicit StartCounter(std::uint64_t count) : starts(count) {}
  std::uint64_t starts;
};

class GeneralChecks : public testing::Test {
 protected:
  RunResult run_with(std::vector<Fault> faults = {}) {
    System system{.name = "scripted", .make_node = [](NodeContext context) {
                    return std::make_unique<StartCounter>(context.world.incarnation.value);
                  }};
    system.workloads = {{"script", "", [this](ClientContext context) {
                           return std::make_unique<ScriptedClient>(context, script);
                         }}};
    system.memory = [this](const Node& node) {
      return std::vector{MemoryPart{"data", "same"},
                         part(static_cast<const StartCounter&>(node).starts)};
    };
    RunRequest request;
    request.system = &system;
    request.scenario.workloads = {
        {.kind = "script", .operations = 60, .think_ms = 100, .served_within_ms = 1'000}};
    request.scenario.faults = std::move(faults);
    request.scenario.reload = reload;
    return run(request);
  }

  ScriptedClient::Script script = [](Yield&, ClientContext&, std::uint64_t) { return true; };
  std::function<MemoryPart(std::uint64_t starts)> part = [](std::uint64_t) {
    return MemoryPart{"empty", ""};
  };
  bool reload = true;
};

TEST_F(GeneralChecks, APartThatARestartChangesIsNamedWithItsLine) {
  part = [](std::uint64_t starts) {
    return MemoryPart{"leases", starts == 1 ? "a\nb 1\n" : "a\n"};
  };
  const RunResult result = run_with();
  EXPECT_EQ(result.property, "memory-equals-disk");
  EXPECT_EQ(result.sentence,
            "a restart of n1 has changed its leases: it had \"b 1\", and has loaded nothing");
  reload = false;
  EXPECT_EQ(run_with().verdict, RunVerdict::kPass);
}

TEST_F(GeneralChecks, APartWithAnotherVersionIsNotCompared) {
  part = [](std::uint64_t starts) { return MemoryPart{"term", std::to_string(starts), starts}; };
  const RunResult result = run_with();
  EXPECT_EQ(result.verdict, RunVerdict::kPass);
  EXPECT_EQ(result.probes.at("run.memory_compared"), 3U) << "the data of each node";
}

TEST_F(GeneralChecks, AClientMayKeepFailingOnlyWithoutAHealthyMajority) {
  script = [](Yield&, ClientContext&, std::uint64_t n) { return n < 12 || n > 35; };
  const auto during = [this](FaultKind kind, std::vector<std::uint32_t> nodes) {
    return run_with({fault(1, kind, seconds(1), seconds(3), std::move(nodes))});
  };
  EXPECT_THAT(during(FaultKind::kPause, {1}).sentence, HasSubstr("were healthy: n2 n3"));
  EXPECT_THAT(during(FaultKind::kPartition, {2}).sentence, HasSubstr("were healthy: n1 n3"));
  EXPECT_EQ(during(FaultKind::kPause, {1, 2}).verdict, RunVerdict::kPass);
}

TEST_F(GeneralChecks, AnOperationMustEndInTimeEvenWithoutAMajority) {
  script = [](Yield& yield, ClientContext& context, std::uint64_t n) {
    if (n == 15) context.world.tasks.sleep_until(yield, context.world.clock.now() + seconds(2));
    return true;
  };
  const RunResult result = run_with({fault(1, FaultKind::kKill, seconds(1), seconds(3), {1, 2})});
  EXPECT_EQ(result.verdict, RunVerdict::kLiveness);
  EXPECT_THAT(result.sentence, HasSubstr("neither an answer nor an error"));
}

TEST_F(GeneralChecks, TheFirstObjectionOfAClientIsTheVerdict) {
  script = [](Yield&, ClientContext& context, std::uint64_t n) {
    context.recorder.object("rule", "answer " + std::to_string(n));
    return true;
  };
  const RunResult result = run_with();
  EXPECT_EQ(result.verdict, RunVerdict::kViolation);
  EXPECT_EQ(result.property + ": " + result.sentence, "rule: answer 0");
}

TEST_F(GeneralChecks, TheOldestAndNewestDeadHandlesAreTriedAtEachServer) {
  std::set<std::string> drawn;
  std::set<std::string> all;
  script = [&](Yield&, ClientContext& context, std::uint64_t n) {
    DeadHandles<std::string> dead(context, 2);
    for (const char* handle : {"a", "b", "c"}) dead.keep(handle);
    dead.try_one(Key("dead").with(n), [&](const std::string& handle, const Server& server) {
      drawn.insert(handle + server.address.host);
    });
    dead.try_all([&](const std::string& handle, const Server& server) {
      all.insert(handle + server.address.host);
    });
    return true;
  };
  run_with();
  EXPECT_THAT(all, testing::ElementsAre("an1", "an2", "an3", "cn1", "cn2", "cn3"));
  EXPECT_EQ(drawn, all);
}

TEST(MapChecks, AWriterLeavesAPausedLeaderAndEachCheckRuns) {
  RunRequest request = small_request();
  Scenario& scenario = request.scenario;
  scenario.duration_ms = 12'000;
  scenario.options["salvage"] = 2;
  scenario.reload = true;
  scenario.workloads = {{.kind = "register",
                         .operations = 60,
                         .attempt_ms = 200,
                         .read_ppm = 0,
                         .served_within_ms = 2'500},
                        {.kind = "own-keys", .operations = 60},
                        workload("monitor", 1)};
  scenario.faults = {fault(1, FaultKind::kPause, seconds(1), seconds(4), {1})};
  scenario.faults[0].at_leader = true;
  const RunResult result = run(request);
  EXPECT_EQ(result.verdict, RunVerdict::kPass) << result.sentence;
  for (const char* probe :
       {"run.memory_compared", "run.disk_salvaged", "workload.dead_session_refused"}) {
    EXPECT_TRUE(result.probes.contains(probe)) << probe;
  }
}

}  // namespace
}  // namespace plumbline::scenarios
