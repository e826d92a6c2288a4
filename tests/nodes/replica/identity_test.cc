// A group has an identity: its members agree on it, keep it, and refuse members and disks of
// others.

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/hex.h"
#include "sim/disk/disk_state.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::replica::test {
namespace {

using client::Fate;
using client::KvClient;

constexpr GroupId kGroup(1);

raft::GroupIdentity identity(const Cluster& cluster, NodeId node) {
  return cluster.replica(node).group(kGroup)->identity();
}

// What all nodes that are up know; zero if they differ.
raft::GroupIdentity identity(const Cluster& cluster) {
  raft::GroupIdentity common;
  for (const NodeId node : cluster.nodes) {
    if (!cluster.simulation.is_up(node)) continue;
    if (common && identity(cluster, node) != common) return {};
    common = identity(cluster, node);
  }
  return common;
}

void put(Cluster& cluster, const std::string& prefix, int count) {
  cluster.call([=](Yield& yield, World& world, KvClient& store) {
    for (int i = 0; i < count; ++i) {
      const Bytes key = prefix + std::to_string(i);
      ASSERT_EQ(store.put(yield, key, "v", in(world, seconds(10))).fate, Fate::kOk) << key;
    }
  });
}

// Linearizable, of all servers.
int count_of(Cluster& cluster, const std::string& prefix, int count) {
  int found = 0;
  cluster.call([&](Yield& yield, World& world, KvClient& store) {
    for (int i = 0; i < count; ++i) {
      const auto got = store.get(yield, prefix + std::to_string(i), in(world, seconds(10)));
      EXPECT_EQ(got.fate, Fate::kOk);
      found += got.value ? 1 : 0;
    }
  });
  return found;
}

// The lines that nodes tell their operators.
struct Notices {
  std::map<NodeId, std::vector<std::string>> of;

  auto tune() {
    return [this](ReplicaOptions& options) {
      options.notice = collect(of[options.log.identity.node]);
    };
  }
};

TEST(GroupIdentity, AllMembersKnowItAndKeepIt) {
  Cluster cluster({.seed = 7});
  cluster.elect();
  put(cluster, "a", 1);
  ASSERT_TRUE(cluster.settle());
  const raft::GroupIdentity first = identity(cluster);
  ASSERT_TRUE(first);
  for (const NodeId node : cluster.nodes) cluster.simulation.power_loss(node);
  cluster.start_all();
  cluster.simulation.run_for(milliseconds(20));
  for (const NodeId node : cluster.nodes) EXPECT_EQ(identity(cluster, node), first);
  cluster.elect();
  EXPECT_EQ(identity(cluster), first) << "later leaders do not change it";
}

TEST(GroupIdentity, GroupsDiffer) {
  Cluster one({.seed = 1});
  Cluster two({.seed = 2});
  one.elect();
  two.elect();
  EXPECT_NE(identity(one), identity(two));
}

// The entry that has it is long gone then, from the log and from those of joiners.
TEST(GroupIdentity, SurvivesSnapshotsAndReachesJoiners) {
  Cluster cluster({.nodes = 3, .tune = [](ReplicaOptions& options) {
                     options.snapshot_log_entries = 20;
                     options.raft.trailing_entries = 5;
                   }});
  cluster.elect();
  put(cluster, "a", 300);
  const raft::GroupIdentity first = identity(cluster);
  ASSERT_TRUE(first);
  ASSERT_GT(cluster.replica(*cluster.leader()).core()->base().index, LogIndex(100));
  cluster.start_joiner(NodeId(4), ReplicaId(4));
  cluster.operate([](Yield& yield, World& world, client::Admin& admin) {
    const client::MemberChange add{
        .kind = client::MemberChange::Kind::kAddVoter, .replica = ReplicaId(4), .node = NodeId(4)};
    EXPECT_EQ(admin.change_members(yield, {{add}}, in(world, seconds(10))).fate, Fate::kOk);
  });
  ASSERT_TRUE(cluster.settle());
  for (const NodeId node : cluster.nodes) cluster.simulation.power_loss(node);
  cluster.start_all();
  cluster.simulation.run_for(milliseconds(20));
  for (const NodeId node : cluster.nodes) EXPECT_EQ(identity(cluster, node), first);
}

// A node whose log is in memory sends no stamps, so its peer cannot check what it has forgotten.
TEST(Stamps, AVoteWithoutOneDoesNotCount) {
  Cluster cluster({.nodes = 2, .tune = [](ReplicaOptions& options) {
                     options.log.in_memory = options.self == ReplicaId(2);
                   }});
  cluster.start_all();
  cluster.simulation.run_for(seconds(5));
  for (const NodeId node : cluster.nodes) {
    ASSERT_TRUE(cluster.simulation.is_up(node));
    EXPECT_EQ(cluster.replica(node).core()->last_index(), LogIndex(1));
  }
}

// The disk of node 3 of one store is put into node 3 of another one, with more writes and a higher
// term.
TEST(GroupIdentity, ADiskOfAnotherGroupIsRefused) {
  Cluster other({.seed = 2});
  other.elect();
  for (int i = 0; i < 3; ++i) {
    for (const NodeId node : other.nodes) other.simulation.kill(node);
    other.elect();
  }
  put(other, "other", 40);
  ASSERT_TRUE(other.settle());
  other.simulation.kill(NodeId(3));

  Notices notices;
  Cluster cluster({.seed = 1, .tune = notices.tune()});
  cluster.elect();
  put(cluster, "a", 30);
  const Term term = cluster.replica(*cluster.leader()).core()->term();
  cluster.simulation.kill(NodeId(3));
  sim::DiskState disk;
  other.simulation.swap_disk(NodeId(3), disk);
  cluster.simulation.swap_disk(NodeId(3), disk);
  cluster.simulation.start(NodeId(3));
  cluster.simulation.run_for(seconds(3));

  EXPECT_EQ(count_of(cluster, "a", 30), 30);
  EXPECT_LE(cluster.replica(*cluster.leader()).core()->term(), term.plus(1));
  EXPECT_EQ(identity(cluster, NodeId(1)), identity(cluster, NodeId(2)));
  const std::string own = hex16(identity(cluster, NodeId(1)).value);
  const std::string foreign = hex16(identity(cluster, NodeId(3)).value);
  ASSERT_EQ(notices.of[NodeId(1)].size(), 1U) << "one line, not one for each message";
  ASSERT_EQ(notices.of[NodeId(2)].size(), 1U);
  ASSERT_EQ(notices.of[NodeId(3)].size(), 2U) << "one for each node";
  EXPECT_NE(notices.of[NodeId(1)][0].find("node 3: its data belongs to another store (identity " +
                                          foreign + ", not " + own + ")"),
            std::string::npos)
      << notices.of[NodeId(1)][0];

  // It has lost nothing.
  cluster.simulation.kill(NodeId(3));
  cluster.simulation.swap_disk(NodeId(3), disk);
  other.simulation.swap_disk(NodeId(3), disk);
  for (const NodeId node : {NodeId(1), NodeId(2)}) other.simulation.kill(node);
  other.simulation.start(NodeId(1));
  other.simulation.start(NodeId(3));
  EXPECT_EQ(count_of(other, "other", 40), 40);
}

// A node that was started alone by mistake has acknowledged writes. Now its options name the
// members of another store.
TEST(GroupIdentity, DataOfOtherFirstMembersIsNotServed) {
  Cluster alone({.nodes = 1, .seed = 2});
  alone.elect();
  put(alone, "alone", 10);
  alone.simulation.kill(NodeId(1));

  Notices notices;
  Cluster cluster({.seed = 1, .tune = notices.tune()});
  cluster.simulation.start(NodeId(2));
  cluster.simulation.start(NodeId(3));
  put(cluster, "a", 10);
  sim::DiskState disk;
  alone.simulation.swap_disk(NodeId(1), disk);
  cluster.simulation.swap_disk(NodeId(1), disk);
  cluster.simulation.start(NodeId(1));
  EXPECT_EQ(count_of(cluster, "a", 10), 10);
  cluster.simulation.run_for(seconds(3));

  EXPECT_EQ(cluster.simulation.halted(NodeId(1)),
            "its data belongs to another store, of node 1, but its options name nodes 1, 2, 3 as "
            "first members; start it with its former options to use this data, or replace this "
            "node as a new member");
  for (const NodeId node : {NodeId(2), NodeId(3)}) {
    ASSERT_EQ(notices.of[node].size(), 1U);
    EXPECT_NE(notices.of[node][0].find("node 1: its data belongs to another store"),
              std::string::npos);
  }
  cluster.simulation.swap_disk(NodeId(1), disk);
  alone.simulation.swap_disk(NodeId(1), disk);
  alone.simulation.start(NodeId(1));
  EXPECT_EQ(count_of(alone, "alone", 10), 10);
}

// Members that have joined got their numbers in the order of their arrival, which no option says.
TEST(GroupIdentity, OptionsMayNameTheMembersUnderOtherNumbers) {
  bool has_started = false;
  const auto swap_two_and_three = [&](ReplicaOptions& options) {
    if (has_started) return;
    std::swap(options.members[1].node, options.members[2].node);
    if (options.self != ReplicaId(1)) options.self = ReplicaId(5 - options.self.value);
  };
  Cluster cluster({.seed = 1, .tune = swap_two_and_three});
  cluster.elect();
  put(cluster, "a", 10);
  has_started = true;
  for (const NodeId node : {NodeId(1), NodeId(2)}) cluster.simulation.kill(node);
  cluster.simulation.start(NodeId(1));
  EXPECT_EQ(count_of(cluster, "a", 10), 10);
}

}  // namespace
}  // namespace plumbline::replica::test
