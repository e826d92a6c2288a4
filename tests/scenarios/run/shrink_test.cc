#include "scenarios/explain/shrink.h"

#include <gtest/gtest.h>

#include "nodes/base/hex.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/explain/simpler_runs.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/run/sim_run.h"
#include "tests/scenarios/run/small_run.h"

namespace plumbline::scenarios {
namespace {

constexpr trace::Kind kSomethingElse{"test.something_else", "does something else, {a}"};

// What an unrelated change of the code is to a run: more fibers, timers, draws and trace records.
class BusyNode : public Node {
 public:
  explicit BusyNode(World& world) {
    world.tasks.spawn("busy", [&world](Yield& yield) {
      for (std::uint64_t n = 0;; ++n) {
        world.tasks.sleep_until(yield, world.clock.now() + milliseconds(7));
        world.trace.emit(kSomethingElse, world.random.bits(Key("test.unrelated").with(n)));
      }
    });
  }
};

// Disks that lie, a loss of power, and much that has nothing to do with it.
RunFile failing_run() {
  RunRequest request = small_request(3);
  request.scenario.faults.push_back(
      fault(6, FaultKind::kDiskLies, milliseconds(1), seconds(8), {1, 2, 3}));
  return run_file(request, "");
}

TEST(Shrinker, KeepsTheFailureAndLittleElse) {
  const RunFile file = failing_run();
  const RunResult whole = run(request_of(map_only(), file));
  ASSERT_EQ(whole.verdict, RunVerdict::kViolation) << whole.sentence;
  const ShrinkEnd end = Shrinker(map_only(), file, {.jobs = 2}).shrink([](auto...) {});
  ASSERT_TRUE(end.failed_at_all);
  EXPECT_EQ(end.smallest.property, whole.property);
  EXPECT_EQ(end.before.faults, 6U);
  EXPECT_EQ(end.before.operations, 5U * 25U);
  EXPECT_LE(end.after.faults, 2U) << "the lie, and perhaps the loss of power";
  EXPECT_LE(end.after.operations, 3U);

  const RunResult shrunk = run(request_of(map_only(), end.smallest));
  EXPECT_EQ(shrunk.property, whole.property);
  EXPECT_EQ(hex16(shrunk.trace_hash), end.smallest.trace_hash);

  SimRun changed(request_of(map_only(), end.smallest));
  changed.simulation().add_node(NodeId(500), "busy",
                                [](World& world) { return std::make_unique<BusyNode>(world); });
  changed.simulation().start(NodeId(500));
  changed.run();
  const RunResult later = changed.judge();
  EXPECT_EQ(later.property, whole.property) << later.sentence;
  EXPECT_NE(later.trace_hash, shrunk.trace_hash) << "the change was one";
}

TEST(Shrinker, MakesTheScenarioSimplerToo) {
  RunFile file = failing_run();
  file.scenario.cluster.nodes = 5;
  file.scenario.workloads[0].value_bytes = 500;
  file.scenario.faults.back() = fault(6, FaultKind::kDiskLies, microseconds(51'234),
                                      microseconds(7'654'321), {1, 2, 3, 4, 5});
  file.futures = {{seconds(5), 99}};
  const ShrinkEnd end = Shrinker(map_only(), file, {.jobs = 2}).shrink([](auto...) {});
  ASSERT_TRUE(end.failed_at_all);
  const Scenario& small = end.smallest.scenario;
  EXPECT_EQ(small.cluster.nodes, Range(3));
  EXPECT_LT(small.duration_ms, 12'000);
  EXPECT_EQ(small.quiet_ms, file.scenario.quiet_ms);
  EXPECT_EQ(small.workloads[0].value_bytes, Range(0));
  EXPECT_EQ(small.network.slow_ppm, Range(0));
  EXPECT_EQ(small.network.latency_us.low, small.network.latency_us.high);
  EXPECT_TRUE(end.smallest.futures.empty());
  EXPECT_EQ(small.faults.size(), end.after.faults);
  EXPECT_EQ(small.faults.back().at.ns % milliseconds(1).ns, 0);
  EXPECT_LT(small.faults.back().duration, seconds(4));
  const Result<RunFile> saved = parse_run(to_json(end.smallest), "shrunk.json");
  ASSERT_TRUE(saved.ok()) << saved.error().detail;
  EXPECT_EQ(hex16(run(request_of(map_only(), *saved)).trace_hash), end.smallest.trace_hash);
  EXPECT_EQ(to_json(Shrinker(map_only(), file, {.jobs = 1}).shrink([](auto...) {}).smallest),
            to_json(end.smallest));
}

TEST(Shrinker, AnInterruptKeepsTheSmallestRunSoFar) {
  std::uint64_t first_step = 0;
  const ShrinkEnd end =
      Shrinker(map_only(), failing_run(), {.interrupted = [&] { return first_step != 0; }})
          .shrink([&](std::uint64_t trials, const ShrinkSize&) { first_step = trials; });
  EXPECT_EQ(end.trials, first_step);
  EXPECT_LT(end.after.decisions(), end.before.decisions());
  EXPECT_GT(end.after.operations, 3U);
  EXPECT_EQ(hex16(run(request_of(map_only(), end.smallest)).trace_hash), end.smallest.trace_hash);
}

TEST(SimplerRuns, NeverDamageAMajority) {
  RunFile file = run_file(small_request(), "");
  file.scenario.cluster.nodes = 5;
  file.scenario.faults = {fault(1, FaultKind::kWipe, seconds(1), seconds(1), {1}),
                          fault(2, FaultKind::kWipe, seconds(2), seconds(1), {2})};
  const std::vector<RunFile> simpler = simpler_runs(file, {});
  ASSERT_FALSE(simpler.empty());
  for (const RunFile& one : simpler) EXPECT_EQ(one.scenario.cluster.nodes, Range(5));
}

TEST(Shrinker, SaysThatAGoodRunDoesNotFail) {
  const ShrinkEnd end =
      Shrinker(map_only(), run_file(small_request(), ""), {}).shrink([](auto...) {});
  EXPECT_FALSE(end.failed_at_all);
  EXPECT_EQ(end.trials, 1U);
}

}  // namespace
}  // namespace plumbline::scenarios
