// A generated workload and its ending in the simulator. The sets of the nodes are in the test.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scenarios/workload/generated_client.h"
#include "tests/scenarios/run/small_run.h"

namespace plumbline::scenarios {
namespace {

// How long after its call a node shows an add. Nothing: the add is refused.
using Visibility = std::optional<Duration> (*)(NodeId, Duration called);
constexpr Duration kForEver = seconds(1'000);

RunResult run_sets(Visibility visibility) {
  std::vector<checker::Operation> adds;
  const auto connect = [&](const ClientContext& context, NodeId node, std::uint32_t) -> AskNode {
    return [&, node, &world = context.world](Yield& yield, checker::Operation op) {
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1));
      op.outcome = checker::Outcome::kOk;
      if (op.function == checker::Function::kAdd) {
        if (!visibility(node, {op.invoked_at})) op.outcome = checker::Outcome::kFail;
        if (op.outcome == checker::Outcome::kOk) adds.push_back(op);
        return op;
      }
      checker::Value::List shown;
      for (const checker::Operation& add : adds) {
        if (add.invoked_at + visibility(node, {add.invoked_at})->ns <= op.invoked_at)
          shown.push_back(add.arguments[0]);
      }
      op.results = {checker::Value(shown)};
      return op;
    };
  };
  const System system{.name = "sets",
                      .make_node = [](NodeContext) { return std::make_unique<Node>(); },
                      .workloads = {generated_workload("set", connect)}};
  RunRequest request;
  request.system = &system;
  request.scenario.workloads = {{.kind = "set", .operations = 5, .keys = 1, .think_ms = 1'000}};
  return run(request);
}

TEST(GeneratedWorkload, WaitsForANodeThatLags) {
  const RunResult result =
      run_sets([](NodeId node, Duration) { return std::optional(seconds(node.value)); });
  EXPECT_EQ(result.verdict, RunVerdict::kPass) << result.sentence;
}

TEST(GeneratedWorkload, ReadsAtANodeWithoutAClient) {
  const RunResult result = run_sets([](NodeId node, Duration called) {
    return std::optional(node.value == 2 && called > seconds(3) ? kForEver : Duration());
  });
  EXPECT_EQ(result.property, "stale");
}

TEST(GeneratedWorkload, CountsTheLostWrites) {
  const RunResult result = run_sets([](NodeId, Duration called) {
    return std::optional(called < milliseconds(2'500) ? kForEver : Duration());
  });
  EXPECT_THAT(result.sentence, testing::StartsWith("2 of 6 acknowledged adds were lost"));
}

TEST(GeneratedWorkload, MustWriteAfterTheLastFault) {
  const RunResult result = run_sets([](NodeId, Duration called) {
    return called < seconds(10) ? std::optional(Duration()) : std::nullopt;
  });
  EXPECT_EQ(result.verdict, RunVerdict::kLiveness);
}

}  // namespace
}  // namespace plumbline::scenarios
