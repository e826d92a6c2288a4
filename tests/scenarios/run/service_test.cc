// When a healthy quorum must serve, on a system whose failures each test chooses.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/ledger_marks.h"
#include "tests/scenarios/run/scripted_client.h"
#include "tests/scenarios/run/small_run.h"

namespace plumbline::scenarios {
namespace {

using testing::HasSubstr;

// n1 leads.
class PromisingCluster : public SimCluster {
 public:
  using SimCluster::SimCluster;

  bool promises_service() const override { return true; }
  bool may_hold_up_others(NodeId node) const override { return node == NodeId(1); }
};

// Each 100 ms, the client sends a read and a write to n2. Faults last from 2 s to 12 s.
class HealthyQuorum : public testing::Test {
 protected:
  HealthyQuorum() {
    system.make_node = [](NodeContext) { return std::make_unique<Node>(); };
    system.make_cluster = [](const System& self, const Scenario& drawn, sim::Options options) {
      return std::make_unique<PromisingCluster>(self, drawn, std::move(options));
    };
    const auto script = [this](Yield&, ClientContext& context, std::uint64_t n) {
      const Duration now = context.recorder.now() - TrueTime{};
      for (const std::string form : {"read", "write"}) {
        const bool has_failed = now > seconds(2) && now < seconds(12) && fails(form, n);
        marks::begin_request(this, "n2", form);
        marks::end_request(this, has_failed ? marks::Answer::kFailed : marks::Answer::kServed);
      }
      return true;
    };
    system.workloads = {{"script", "", [script](ClientContext context) {
                           return std::make_unique<ScriptedClient>(context, script);
                         }}};
    scenario.workloads = {{.kind = "script", .operations = 150, .think_ms = 100}};
    scenario.duration_ms = 25'000;
    scenario.quiet_ms = 10'000;
    scenario.network.slow_ppm = 0;
    scenario.strict = true;
  }

  RunResult during(FaultKind kind, std::vector<std::uint32_t> nodes, std::int64_t amount = 0) {
    RunRequest request;
    request.system = &system;
    request.scenario = scenario;
    request.scenario.faults.push_back(fault(1, kind, seconds(2), seconds(10), std::move(nodes)));
    request.scenario.faults.back().amount = amount;
    return run(request);
  }

  System system{.name = "scripted"};
  Scenario scenario;
  std::function<bool(const std::string& form, std::uint64_t n)> fails = [](auto&, auto) {
    return true;
  };
};

TEST_F(HealthyQuorum, ServesWhileAMinorityIsAway) {
  for (const FaultKind kind : {FaultKind::kKill, FaultKind::kPause, FaultKind::kPartition}) {
    const RunResult result = during(kind, {1});
    EXPECT_EQ(result.property, "failure-has-cause") << name_of(kind);
    EXPECT_THAT(result.sentence, HasSubstr("although n2 and n3 were a healthy quorum"));
    EXPECT_TRUE(result.probes.contains("run.service_demanded_in_fault"));
  }
  scenario.strict = false;
  EXPECT_EQ(during(FaultKind::kKill, {1}).property, "failure-has-cause");
}

TEST_F(HealthyQuorum, NeedsAMajorityWithTheServer) {
  EXPECT_EQ(during(FaultKind::kKill, {1, 3}).verdict, RunVerdict::kPass);
  EXPECT_EQ(during(FaultKind::kPartition, {2}).verdict, RunVerdict::kPass);
  EXPECT_EQ(during(FaultKind::kDiskSlow, {2}, 1'000).verdict, RunVerdict::kPass);
}

TEST_F(HealthyQuorum, MayWaitForASlowLeaderButNotForASlowFollower) {
  for (const auto& [kind, amount] : {std::pair(FaultKind::kDiskSlow, 1'000),
                                     {FaultKind::kSlowProcessor, 5},
                                     {FaultKind::kLoss, 500'000},
                                     {FaultKind::kOneWayPartition, 0},
                                     {FaultKind::kFlappingPartition, 10}}) {
    EXPECT_EQ(during(kind, {1}, amount).verdict, RunVerdict::kPass) << name_of(kind);
    EXPECT_EQ(during(kind, {3}, amount).property, "failure-has-cause") << name_of(kind);
  }
}

TEST_F(HealthyQuorum, GetsTimeAfterEachRestartOfItsLeader) {
  for (std::uint32_t n = 2; n < 12; ++n)
    scenario.faults.push_back(fault(n, FaultKind::kKill, seconds(n), milliseconds(1), {1}));
  EXPECT_EQ(during(FaultKind::kDuplicate, {3}, 1).verdict, RunVerdict::kPass);
}

TEST_F(HealthyQuorum, MustServeEachFormAndMostKeys) {
  fails = [](const std::string& form, std::uint64_t n) { return form == "write" && n % 2 == 0; };
  EXPECT_THAT(during(FaultKind::kKill, {3}).sentence, HasSubstr("sent write to n2"));
}

TEST_F(HealthyQuorum, MayFailSingleRequestsAndHaveAnElection) {
  fails = [](const std::string&, std::uint64_t n) { return n % 10 == 0 || (n > 70 && n < 76); };
  EXPECT_EQ(during(FaultKind::kKill, {3}).verdict, RunVerdict::kPass);
}

TEST_F(HealthyQuorum, IsNotDemandedOfOtherSystems) {
  system.make_cluster = {};
  EXPECT_EQ(during(FaultKind::kKill, {3}).verdict, RunVerdict::kPass);
}

// It polls for ever.
struct PollingClient : ClientLoop {
  using ClientLoop::ClientLoop;

  void operate(Yield& /*yield*/, std::uint64_t /*n*/) override {}
  void end(Yield& yield) override {
    context_.slot.awaited = "equal copies";
    for (World& world = context_.world;;) {
      marks::begin_request(this, "n3", "GET /copies");
      marks::end_request(this, marks::Answer::kServed);
      world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    }
  }
};

TEST_F(HealthyQuorum, AClientThatWaitsOutsideOfTheHistoryNamesItsRequest) {
  system.workloads.front().make_client = [](ClientContext context) {
    return std::make_unique<PollingClient>(context);
  };
  EXPECT_THAT(during(FaultKind::kKill, {3}).sentence,
              HasSubstr("of the workload script, waiting for equal copies; its last request was "
                        "GET /copies to n3 at "));
}

}  // namespace
}  // namespace plumbline::scenarios
