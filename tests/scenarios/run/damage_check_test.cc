#include <gtest/gtest.h>

#include "tests/scenarios/run/small_run.h"
#include "tests/sim/script_node.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kFileDamaged{"test.file_damaged", trace::Probe::Need::kAfterDamage};

// Node 1 keeps a file, and node 2 reports damage after two seconds.
void report_damage(Yield& yield, World& world) {
  if (world.self == sim::kOne) {
    const auto file = world.disk.open(yield, "data", OpenMode::kCreate);
    if (!file) return;
    ASSERT_TRUE((*file)->write(yield, 0, Bytes(512, 'x')).ok());
    ASSERT_TRUE((*file)->sync(yield).ok());
    ASSERT_TRUE(world.disk.sync_directory(yield, "").ok());
  }
  world.tasks.sleep_until(yield, world.clock.now() + seconds(2));
  if (world.self == sim::kTwo) world.trace.reached(kFileDamaged);
}

RunResult report_damage_with(FaultKind kind, Duration at, Duration lasts = {}) {
  const System system{.name = "script", .make_node = [](NodeContext context) {
                        return std::make_unique<sim::ScriptNode>(context.world,
                                                                 sim::task(report_damage));
                      }};
  RunRequest request{.system = &system, .seed = 1};
  request.scenario.mode = Mode::kSafety;
  request.scenario.duration_ms = 5'000;
  request.scenario.faults = {fault(1, kind, at, lasts, {1})};
  request.scenario.faults[0].amount = kind == FaultKind::kBitRot ? 1 : 0;
  SimRun run(request);
  run.run();
  return run.judge();
}

TEST(DamageCheck, PowerLossExcusesNoDamage) {
  const RunResult result = report_damage_with(FaultKind::kPowerLoss, seconds(1), milliseconds(100));
  EXPECT_EQ(result.verdict, RunVerdict::kViolation);
  EXPECT_EQ(result.sentence,
            "n2 has found damage (probe test.file_damaged), although no fault has harmed a disk");
}

TEST(DamageCheck, HarmToAnyDiskExcusesOnlyLaterDamage) {
  for (const FaultKind kind : {FaultKind::kBitRot, FaultKind::kWipe}) {
    EXPECT_NE(report_damage_with(kind, seconds(1)).verdict, RunVerdict::kViolation);
    EXPECT_EQ(report_damage_with(kind, seconds(3)).property, "damage-without-fault");
  }
}

}  // namespace
}  // namespace plumbline::scenarios
