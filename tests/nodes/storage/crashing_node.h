#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <string>

#include "tests/nodes/replica/cluster.h"
#include "tests/nodes/storage/crashes.h"

namespace plumbline::storage {

// The only member of a store dies in each of its disk calls in turn, and again while it recovers.
struct CrashingNode {
  using Cluster = replica::test::Cluster;
  static constexpr NodeId kOnly{1};

  decltype(Cluster::Settings::make) make;
  // Writes, repeats what was not answered, and returns what it reads in the end.
  std::function<std::string(Yield&, World&, const client::Server&)> use;
  std::string expected;
  // Between two crashes of a recovery. Each run begins at another call, so all calls have their
  // turn.
  std::uint64_t recovery_stride = 1;

  struct Run {
    bool died = false;
    std::string found;
    std::string halted;
  };

  static void tune(replica::ReplicaOptions& options) {
    options.snapshot_log_entries = 4;
    options.raft.trailing_entries = 1;
  }

  // The node dies in disk call `call` after its election, and then later in each start until a
  // start succeeds.
  Run run(std::uint64_t call, const Crash& crash, bool lying_sync) const {
    Cluster cluster({.nodes = 1,
                     .seed = call + 1,
                     .options = crash.options(kOnly),
                     .tune = tune,
                     .make = make});
    sim::Simulation& simulation = cluster.simulation;
    cluster.elect();
    sim::DiskFaults faults;
    faults.lying_sync = lying_sync;
    simulation.set_disk_faults(kOnly, faults);
    simulation.crash_in_disk_call(kOnly, crash.kind, call);
    Run run;
    const auto done = cluster.start_client(
        [&](Yield& yield, World& world) { run.found = use(yield, world, cluster.server(kOnly)); });
    for (std::uint64_t next = call % recovery_stride; run.halted.empty(); next += recovery_stride) {
      simulation.run_until([&] { return *done || !simulation.is_up(kOnly); },
                           simulation.now() + seconds(2'000));
      if (*done || simulation.is_up(kOnly)) break;
      run.died = true;
      run.halted = simulation.halted(kOnly);
      simulation.start(kOnly);
      simulation.crash_in_disk_call(kOnly, crash.kind, next);
    }
    return run;
  }

  // A sync fails, and the node halts. Its next start may find bytes in the cache that the disk
  // lacks, and loses its power in one of its first `calls` calls.
  Run run_with_failed_sync(std::uint64_t seed, std::uint64_t calls) const {
    Cluster cluster({.nodes = 1, .seed = seed, .tune = tune, .make = make});
    sim::Simulation& simulation = cluster.simulation;
    cluster.elect();
    simulation.set_disk_faults(kOnly, {.sync_error_ppm = 80'000});
    Run run;
    const auto done = cluster.start_client(
        [&](Yield& yield, World& world) { run.found = use(yield, world, cluster.server(kOnly)); });
    const auto is_down_before_the_end = [&] {
      simulation.run_until([&] { return *done || !simulation.is_up(kOnly); },
                           simulation.now() + seconds(2'000));
      return !*done && !simulation.is_up(kOnly);
    };
    run.died = is_down_before_the_end();
    if (!run.died) return run;
    simulation.set_disk_faults(kOnly, {});
    simulation.start(kOnly);
    simulation.crash_in_disk_call(kOnly, sim::CrashKind::kPower, seed % calls);
    if (is_down_before_the_end()) simulation.start(kOnly);
    if (is_down_before_the_end()) run.halted = simulation.halted(kOnly);
    return run;
  }

  void expect_recovery_after_failed_syncs(std::uint64_t seeds, std::uint64_t calls) const {
    std::uint64_t halts = 0;
    for (std::uint64_t seed = 1; seed <= seeds; seed += kStride) {
      const Run one = run_with_failed_sync(seed, calls);
      EXPECT_EQ(one.found, expected) << "seed " << seed << ": " << one.halted;
      halts += one.died ? 1 : 0;
    }
    EXPECT_GT(halts, seeds / kStride / 2);
  }

  // The number of runs in which the client has read something else, or the node did not start.
  // Stops at `enough` of them.
  std::uint64_t count_broken(const Crash& crash, bool lying_sync = false,
                             std::uint64_t enough = UINT64_MAX) const {
    std::uint64_t broken = 0;
    for (std::uint64_t call = 0; broken < enough; call += kStride) {
      const Run one = run(call, crash, lying_sync);
      if (one.found != expected) ++broken;
      EXPECT_TRUE(one.found == expected || lying_sync)
          << "call " << call << ": " << one.found << one.halted;
      if (one.died) continue;
      EXPECT_GT(call, 100U);
      break;
    }
    return broken;
  }
};

}  // namespace plumbline::storage
