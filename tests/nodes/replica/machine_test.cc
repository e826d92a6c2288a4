// Any state machine behind the log, and several groups on one node.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "nodes/replica/replica.h"
#include "tests/nodes/replica/cluster.h"
#include "tests/nodes/replica/counter.h"
#include "tests/nodes/replica/file_counter.h"

namespace plumbline::replica::test {
namespace {

using client::Fate;
using client::KvClient;

constexpr GroupId kCounter{2};

// Snapshots after some ten commands, and a log that is cut right behind them.
void counts(ReplicaOptions& options) {
  options.make_machine = [] { return std::make_unique<Counter>(); };
  options.snapshot_log_entries = 10;
  options.raft.trailing_entries = 2;
}

void counts_in_a_file(World& world, std::vector<ReplicaOptions>& groups) {
  counts(groups.front());
  groups.front().make_machine = [&world] {
    return std::make_unique<FileCounter>(world.disk, "n" + std::to_string(world.self.value));
  };
}

// Group 1 has the map, group 2 counts.
void map_and_counter(World& /*world*/, std::vector<ReplicaOptions>& groups) {
  ReplicaOptions second = groups.front();
  second.group = kCounter;
  counts(second);
  groups.push_back(second);
}

void count_up(Cluster& cluster, int times, GroupId group = GroupId(1)) {
  cluster.call(
      [=](Yield& yield, World& world, KvClient& store) {
        for (int i = 0; i < times; ++i) {
          ASSERT_EQ(store.append(yield, "any", "+", in(world, seconds(10))).fate, Fate::kOk) << i;
        }
      },
      {.servers = cluster.servers(), .group = group, .session = true});
}

void put_some(Cluster& cluster, int times) {
  cluster.call([=](Yield& yield, World& world, KvClient& store) {
    for (int i = 0; i < times; ++i) {
      const Bytes value = std::to_string(i) + Bytes(500, 'v');
      ASSERT_EQ(store.put(yield, "k", value, in(world, seconds(10))).fate, Fate::kOk) << i;
    }
  });
}

void expect_count(Cluster& cluster, std::uint64_t count, GroupId group = GroupId(1)) {
  cluster.call(
      [=](Yield& yield, World& world, KvClient& store) {
        const client::Outcome read = store.get(yield, "any", in(world, seconds(10)));
        EXPECT_EQ(read.value, std::to_string(count));
        EXPECT_EQ(read.revision, Revision(count));
      },
      {.servers = cluster.servers(), .group = group});
  ASSERT_TRUE(cluster.settle());
  cluster.simulation.run_for(milliseconds(200));
  const std::uint64_t digest = cluster.replica(*cluster.leader()).group(group)->state().digest();
  for (const NodeId node : cluster.nodes) {
    const machine::Machine& state = cluster.replica(node).group(group)->state();
    EXPECT_EQ(state.revision(), Revision(count)) << node.value;
    EXPECT_EQ(state.digest(), digest) << node.value;
  }
}

void restart_all(Cluster& cluster) {
  for (const NodeId node : cluster.nodes) cluster.simulation.power_loss(node);
  cluster.elect();
}

TEST(OtherMachine, CountsThroughRestartsAndSnapshots) {
  Cluster cluster({.tune = counts});
  cluster.elect();
  count_up(cluster, 15);
  const NodeId away = cluster.followers().front();
  cluster.simulation.kill(away);
  count_up(cluster, 40);
  cluster.simulation.start(away);
  expect_count(cluster, 55);
  EXPECT_GT(cluster.replica(away).core()->base().index, LogIndex(20)) << "it was sent a snapshot";
  restart_all(cluster);
  expect_count(cluster, 55);
}

// R-raft-23.
TEST(OtherMachine, RefusesACommandBeforeItIsLogged) {
  Cluster cluster({.tune = counts});
  const NodeId leader = cluster.elect();
  const LogIndex last = cluster.last_index(leader);
  const wire::ClientReply reply = cluster.ask(leader, put_request("k", "v"));
  EXPECT_EQ(reply.result(), wire::ClientReply::INVALID);
  EXPECT_EQ(reply.detail(), "a counter only takes appends");
  EXPECT_EQ(cluster.last_index(leader), last);
}

// Two kinds of machine in one group must not differ in silence.
TEST(OtherMachine, HaltsAtACommandThatItDoesNotUnderstand) {
  Cluster cluster({.tune = [](ReplicaOptions& options) {
    if (options.self == ReplicaId(3)) counts(options);
  }});
  const NodeId leader = cluster.elect();
  cluster.simulation.run_for(seconds(1));
  put_some(cluster, 1);
  cluster.simulation.run_for(seconds(1));
  EXPECT_EQ(cluster.simulation.halted(NodeId(3)),
            "cannot apply the log: entry " + std::to_string(cluster.last_index(leader).value) +
                ": a counter only takes appends: invalid");
}

TEST(MachineWithFiles, ContinuesFromThemWithoutASnapshot) {
  Cluster cluster({.groups = counts_in_a_file});
  cluster.elect();
  count_up(cluster, 55);
  expect_count(cluster, 55);
  for (const NodeId node : cluster.nodes) {
    EXPECT_GT(cluster.replica(node).core()->base().index, LogIndex(20));
    const auto names =
        cluster.simulation.current_image(node)->list(Yield::never(), Replica::kSnapshotDirectory);
    EXPECT_TRUE(names && names->empty()) << "a checkpoint is not written again";
  }
  restart_all(cluster);
  expect_count(cluster, 55);
  count_up(cluster, 5);
  expect_count(cluster, 60);
}

TEST(MachineWithFiles, ReceivesOnlyEntriesThatItsLogHoldsDurably) {
  Cluster cluster({.groups = counts_in_a_file});
  cluster.elect();
  count_up(cluster, 5);
  expect_count(cluster, 5);
  const NodeId slow = cluster.followers().front();
  cluster.simulation.set_disk_faults(slow, {.slow_percent = 100'000'000});
  count_up(cluster, 5);
  cluster.simulation.run_for(milliseconds(500));
  EXPECT_GT(cluster.replica(slow).core()->commit(), cluster.replica(slow).core()->durable_index());
  EXPECT_EQ(cluster.replica(slow).state().revision(), Revision(5));
  cluster.simulation.set_disk_faults(slow, {});
  expect_count(cluster, 10);
}

// The first entry fits only on the followers' disks, and the second on none.
TEST(MachineWithFiles, ALeaderThatCanNeitherLogNorMakeWaySendsItsClientsAway) {
  constexpr std::size_t kSegmentBytes = 16 << 10;
  Cluster cluster({.tune = [](ReplicaOptions& all) { all.log.segment_bytes = kSegmentBytes; },
                   .groups = counts_in_a_file});
  const NodeId leader = cluster.elect();
  count_up(cluster, 15);
  const auto append_segment = [&] {
    cluster.start_client([&](Yield& yield, World& world) {
      KvClient store(world, {.servers = {cluster.server(leader)}});
      store.append(yield, "any", Bytes(kSegmentBytes, '+'), in(world, seconds(1)));
    });
    cluster.simulation.run_for(milliseconds(200));
  };
  cluster.simulation.run_for(milliseconds(200));
  cluster.simulation.set_disk_faults(leader, {.full = true, .slow_percent = 2'000'000});
  append_segment();
  for (const NodeId node : cluster.followers())
    cluster.simulation.set_disk_faults(node, {.full = true});
  append_segment();
  cluster.simulation.set_disk_faults(leader, {.full = true});
  cluster.simulation.run_for(seconds(10));
  const Group& group = *cluster.replica(leader).group(GroupId(1));
  ASSERT_EQ(cluster.leader(), leader);
  ASSERT_GT(group.core()->commit(), group.applied());
  EXPECT_TRUE(group.is_behind());
  for (const NodeId node : cluster.followers())
    EXPECT_FALSE(cluster.replica(node).group(GroupId(1))->is_behind());
}

TEST(MachineWithFiles, SendsACheckpointToAFollowerThatWasAway) {
  Cluster cluster({.groups = counts_in_a_file});
  cluster.elect();
  count_up(cluster, 5);
  const NodeId away = cluster.followers().front();
  cluster.simulation.kill(away);
  count_up(cluster, 40);
  cluster.simulation.start(away);
  expect_count(cluster, 45);
  EXPECT_GT(cluster.replica(away).core()->base().index, LogIndex(20));
  cluster.simulation.power_loss(away);
  cluster.elect();
  count_up(cluster, 5);
  expect_count(cluster, 50);
}

TEST(Groups, OfDifferentMachinesShareANode) {
  Cluster cluster({.groups = map_and_counter});
  cluster.elect();
  put_some(cluster, 20);
  count_up(cluster, 30, kCounter);
  cluster.simulation.power_loss(*cluster.leader());
  put_some(cluster, 5);
  count_up(cluster, 5, kCounter);
  cluster.start_all();
  expect_count(cluster, 35, kCounter);
  restart_all(cluster);
  put_some(cluster, 1);
  expect_count(cluster, 35, kCounter);
  for (const NodeId node : cluster.nodes) {
    EXPECT_EQ(cluster.replica(node).machine().revision(), Revision(26));
    const auto disk = cluster.simulation.current_image(node);
    const auto names = disk->list(Yield::never(), "snapshots-2");
    EXPECT_TRUE(names && !names->empty());
  }
}

TEST(Groups, QuietOneLetsTheLogBeCut) {
  Cluster cluster({.tune =
                       [](ReplicaOptions& options) {
                         options.log.segment_bytes = 16 * 1024;
                         options.snapshot_log_bytes = 32 * 1024;
                         options.raft.trailing_entries = 16;
                       },
                   .groups =
                       [](World&, std::vector<ReplicaOptions>& groups) {
                         ReplicaOptions quiet = groups.front();
                         quiet.group = kCounter;
                         quiet.make_machine = [] { return std::make_unique<Counter>(); };
                         groups.push_back(quiet);
                       }});
  cluster.elect();
  count_up(cluster, 3, kCounter);
  put_some(cluster, 1000);
  for (const NodeId node : cluster.nodes) {
    EXPECT_LT(cluster.replica(node).log_bytes(), 256U * 1024) << node.value;
  }
  restart_all(cluster);
  expect_count(cluster, 3, kCounter);
}

TEST(Groups, LogOfAGroupThatIsMissingIsNotIgnored) {
  bool both = true;
  Cluster cluster({.nodes = 1, .groups = [&](World& world, std::vector<ReplicaOptions>& groups) {
                     if (both) map_and_counter(world, groups);
                   }});
  cluster.elect();
  cluster.simulation.power_loss(NodeId(1));
  both = false;
  cluster.simulation.start(NodeId(1));
  cluster.simulation.run_for(seconds(1));
  EXPECT_EQ(cluster.simulation.halted(NodeId(1)),
            "the log has entries of group 2, but this node was started without it; start it with "
            "all of its groups");
}

// A service of the node's own proposes and reads without a connection.
class Service final : public Node {
 public:
  Service(World& world, ReplicaOptions options, std::vector<std::string>& told)
      : replica_(world, std::move(options)), told_(told) {
    world.tasks.spawn("service", [this, &world](Yield& yield) {
      Group& group = *replica_.group(GroupId(1));
      propose(group, "too early");
      world.tasks.sleep_until(yield, in(world, seconds(1)));
      propose(group, "v");
      world.tasks.sleep_until(yield, in(world, seconds(1)));
      group.read("k", /*from_here=*/false, [this](Reply reply) {
        told_.push_back("read " + reply.answer.value.value_or("nothing"));
      });
      propose(group, Bytes(2 << 20, 'v'));
    });
  }

 private:
  void propose(Group& group, Bytes value) {
    const Command put{.kind = CommandKind::kPut, .key = "k", .value = std::move(value)};
    group.propose(encode(put), [this](Reply reply) {
      if (reply.how == Ended::kDone) told_.push_back("done");
      if (reply.how == Ended::kNotLeader) told_.push_back("not leader");
      if (reply.how == Ended::kInvalid) told_.push_back(reply.detail);
    });
  }

  Replica replica_;
  std::vector<std::string>& told_;
};

TEST(Groups, AnswerProposalsOfAServiceByCallback) {
  std::vector<std::string> told;
  sim::Simulation simulation({});
  simulation.add_node(NodeId(1), "n1", [&](World& world) {
    ReplicaOptions options;
    options.self = ReplicaId(1);
    options.members = {{ReplicaId(1), NodeId(1)}};
    options.client_address = {"n1", 7070};
    options.log.identity = {.cluster = 1, .node = NodeId(1)};
    return std::make_unique<Service>(world, options, told);
  });
  simulation.start(NodeId(1));
  simulation.run_for(seconds(3));
  const std::vector<std::string> expected = {"not leader", "done", "read v",
                                             "the value has 2097152 bytes; the limit is 1048576"};
  EXPECT_EQ(told, expected);
}

}  // namespace
}  // namespace plumbline::replica::test
