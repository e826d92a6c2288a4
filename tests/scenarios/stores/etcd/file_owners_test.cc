// A node at rest has no file that its state does not account for.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "scenarios/campaign/seed_job.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/stores/etcd/mvcc_system.h"
#include "sim/disk/disk_state.h"

namespace plumbline::scenarios {
namespace {

// Node 1 has no fault, and gets the stray file when the clients are done. Before that, RocksDB
// could remove it.
RunResult run_with_stray_file(const std::string& path, std::uint64_t seed = 1) {
  const Systems systems("plumbline", {mvcc_system()});
  Scenario scenario = *load_scenario("interrupted-install.json");
  EXPECT_TRUE(systems.complete(scenario, scenario.name).ok());
  SimRun run(draw_request(systems, scenario, seed));
  run.simulation().run_until([&] { return run.cluster().all_clients_done(); },
                             TrueTime{} + seconds(14));
  if (!path.empty()) {
    EXPECT_TRUE(const_cast<sim::DiskState&>(run.simulation().disk(NodeId(1))).create(path).ok())
        << path;
  }
  run.run();
  return run.judge();
}

TEST(FileOwners, OneStrayFileFailsTheRun) {
  for (const auto& [path, told] : {std::pair("download.tmp", "n1 keeps download.tmp"),
                                   {"log/0000000000000000.wal", "segments, but its log has"},
                                   {"mvcc/1/999999.sst", "999999.sst, which no manifest names"}})
    EXPECT_THAT(run_with_stray_file(path).sentence, testing::HasSubstr(told));
}

TEST(FileOwners, StartFromASnapshotRemovesTheFormerState) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    const RunResult result = run_with_stray_file("", seed);
    EXPECT_EQ(result.verdict, RunVerdict::kPass) << result.sentence;
  }
}

}  // namespace
}  // namespace plumbline::scenarios
