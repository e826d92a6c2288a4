// Each setting whose default in the simulator is not that of plumbd, with the reason.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "real/embed/setup.h"
#include "real/plumbd/stores/controller/controller_flags.h"
#include "real/plumbd/stores/etcd/account_flags.h"
#include "real/plumbd/stores/etcd/etcd_flags.h"
#include "real/plumbd/stores/etcd/maintenance_flags.h"
#include "real/plumbd/stores/partition/partition_flags.h"
#include "real/plumbd/stores/ring/discovery_flags.h"
#include "real/plumbd/stores/ring/ring_process.h"
#include "scenarios/stores/controller/controller_system.h"
#include "scenarios/stores/etcd/mvcc_system.h"
#include "scenarios/stores/etcd/settings.h"
#include "scenarios/stores/partition/partition_cluster.h"
#include "scenarios/stores/partition/partition_system.h"
#include "scenarios/stores/ring/ring_system.h"
#include "tests/scenarios/defaults/settings.h"
#include "tests/sim/script_node.h"

namespace plumbline::scenarios {
namespace {

using Reasons = std::map<std::string, const char*>;

constexpr const char* kLittleData = "a run has too little data to reach the limit of plumbd";
constexpr const char* kLittleTime = "a run is too short to reach the time of plumbd";
constexpr const char* kNeedsSnapshots = "otherwise no follower would need a snapshot";
constexpr const char* kFewerEvents = "heartbeats would be most of the events of a ring's run";

constexpr const char* kFollowsMachine = "that of plumbd follows the machine, so this test sets it";
constexpr const char* kHasNoAddresses =
    "only the suite procedures has addresses, and it listens as plumbd does";

Reasons of_raft_and(Reasons reasons) {
  reasons.insert({
      {".clients_max", kFollowsMachine},
      {".listen_first", kHasNoAddresses},
      {".log.segment_bytes", kLittleData},
      {".log_bytes_max", "no run writes 64 MiB; scenarios set a bound with log_segments_max"},
      {".raft.catch_up_entries", kNeedsSnapshots},
      {".raft.silence_timeout",
       "a scenario always has an election timeout, and with that flag plumbd has no longer one for "
       "silence either; the suite raft-elections has the timeouts without flags"},
  });
  return reasons;
}

template <class Options>
void expect_differences(const Options& simulated, const Options& real, Reasons reasons) {
  const auto of_plumbd = Settings::of(real);
  ASSERT_FALSE(of_plumbd.empty());
  for (const auto& [name, value] : Settings::of(simulated)) {
    if (value == of_plumbd.at(name) || reasons.erase(name) == 1) continue;
    ADD_FAILURE() << name << " is " << value << " in the simulator and " << of_plumbd.at(name)
                  << " in plumbd; make them equal, or list the reason";
  }
  for (const auto& [name, reason] : reasons) ADD_FAILURE() << name << " does not differ; remove it";
}

Scenario plain_scenario(const System& system) {
  Scenario scenario{.workloads = {{.kind = system.workloads.front().name}}};
  for (const Option& option : system.options) scenario.options[option.name] = option.value;
  return scenario;
}

class Defaults : public ::testing::Test {
 protected:
  Defaults() {
    sim::add_started(simulation_, 1, [this](World& world) { world_ = &world; });
  }

  void parse(const std::string& words, auto&... flags) {
    (process::add_flags(command_, flags), ...);
    command_.parse(
        "--node 1 --data none --peer 1=127.0.0.1:1 --listen 127.0.0.1:2 --clients-max 9 " + words);
  }
  template <class Flags>
  process::ReplicaSettings plumbd(const std::string& words = "") {
    Flags flags;
    parse(words, flags);
    return process::understand(flags).value();
  }

  CLI::App command_;
  sim::Simulation simulation_{sim::Options()};
  World* world_ = nullptr;
  const std::vector<Server> servers_{{NodeId(1), {"n1", 1}}};
  const replica::ReplicaOptions replica_ = simulated_replica_options({}, NodeId(1));
};

TEST_F(Defaults, OfTheMap) {
  expect_differences(replica_, plumbd<process::ReplicaFlags>().options, of_raft_and({}));
}

TEST_F(Defaults, OfTheController) {
  const auto real = plumbd<process::ControllerFlags>();
  expect_differences(replica_, real.options, of_raft_and({}));
  expect_differences(simulated_controller_options(plain_scenario(controller_system())),
                     real.controller, {});
}

TEST_F(Defaults, OfTheMvccStore) {
  process::ReplicaFlags replica;
  process::EtcdFlags etcd;
  process::AccountFlags accounts;
  process::MaintenanceFlags maintenance;
  parse("--store mvcc", replica, etcd, accounts, maintenance);
  const auto real =
      with_maintenance(with_accounts(understand(command_, replica, etcd), accounts), maintenance);
  expect_differences(
      replica_, real->options,
      of_raft_and({{".log.record_bytes_max", "no scenario raises --max-request-bytes"}}));

  Scenario scenario = plain_scenario(mvcc_system());
  EXPECT_FALSE(simulated_mvcc_options(scenario, *world_).engine)
      << "users' scenarios rely on records in memory; our suites set the option";
  scenario.options["engine"] = 1;
  expect_differences(simulated_mvcc_options(scenario, *world_), real->mvcc,
                     {
                         {".accounts.bcrypt_cost", "hashes would take most of a run's CPU time"},
                         {".engine.value.cache_bytes", kLittleData},
                         {".engine.value.flush_bytes", kLittleData},
                         {".engine.value.table_bytes", kLittleData},
                         {".lease_checkpoint_interval", kLittleTime},
                         {".maintenance.compact_revisions_every", kLittleTime},
                         {".watches.response_bytes", kLittleData},
                         {".watches.shared_bytes", kLittleData},
                     });
}

// The engine of this store and that of the ring are made by functions, so they are not compared.
// They are small, like that of the MVCC store.
TEST_F(Defaults, OfThePartitions) {
  const auto real = plumbd<process::PartitionFlags>();
  expect_differences(replica_, real.options, of_raft_and({}));
  expect_differences(
      simulated_partition_options(plain_scenario(partition_system()), NodeId(1)), real.partition,
      {
          {".has_planner",
           "users' scenarios keep their partitions; the suite partition-planner has it"},
          {".planner.move_bytes_per_second", kLittleData},
          {".planner.partition_bytes_max", kLittleData},
          {".planner.rebuild_after", kLittleTime},
          {".planner.round", "several rounds must fit into rebuild_after"},
          {".planner.settle_time", kLittleTime},
      });
}

TEST_F(Defaults, TimeoutsFollowTheElectionTimeoutInBothWorlds) {
  const auto real = plumbd<process::PartitionFlags>("--election-timeout-ms 1000");
  Scenario scenario = plain_scenario(partition_system());
  scenario.cluster.election_timeout_ms = 1000;
  EXPECT_EQ(real.partition.patience, seconds(4));
  EXPECT_EQ(simulated_partition_options(scenario, NodeId(1)).patience, seconds(4));
  EXPECT_EQ(simulated_replica_options(scenario, NodeId(1)).raft.grace(), real.options.raft.grace());
}

TEST_F(Defaults, OfTheRing) {
  process::RingFlags flags;
  parse("", flags);
  flags.options.members = {{1, "n1", "127.0.0.1:1"}};
  expect_differences(
      simulated_ring_options({*world_, plain_scenario(ring_system()), servers_}),
      embed::understand(flags.options)->ring,
      {
          {".hint_bytes_max", kLittleData},
          {".page_bytes", kLittleData},
          {".timeout", "requests without a quorum must end within the quiet time of a run"},
      });
}

TEST_F(Defaults, OfTheDiscovery) {
  expect_differences(
      simulated_discovery_options({*world_, plain_scenario(ring_system()), servers_}),
      plumbd<process::DiscoveryFlags>().options,
      {
          {".clients_max", kFollowsMachine},
          {".listen_first", kHasNoAddresses},
          {".log.segment_bytes", kLittleData},
          {".raft.catch_up_entries", kNeedsSnapshots},
          {".raft.election_timeout", kFewerEvents},
          {".raft.heartbeat_interval", kFewerEvents},
          {".snapshot_log_entries", kNeedsSnapshots},
      });
}

}  // namespace
}  // namespace plumbline::scenarios
