// What operators learn of a replica: in lines when something happens, and in its status when asked.

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/replica/replica.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::replica::test {
namespace {

using client::Admin;
using client::Fate;
using client::MemberChange;
using Kind = MemberChange::Kind;

// Entries that nearly fill a sector each, so that whatever rots there strikes one.
void write_sectors(Cluster& cluster, int count) {
  cluster.call([=](Yield& yield, World& world, client::KvClient& store) {
    for (int i = 0; i < count; ++i) {
      const Bytes key = "k" + std::to_string(i);
      ASSERT_EQ(store.put(yield, key, Bytes(400, 'v'), in(world, seconds(10))).fate, Fate::kOk);
    }
  });
}

wire::Status status_of(Cluster& cluster, NodeId node) {
  std::optional<wire::Status> status;
  cluster.operate([&](Yield& yield, World& world, Admin& admin) {
    status = admin.status(yield, cluster.server(node), in(world, seconds(1)));
  });
  EXPECT_TRUE(status);
  return status.value_or(wire::Status());
}

void change(Cluster& cluster, const MemberChange& wanted) {
  cluster.operate([&](Yield& yield, World& world, Admin& admin) {
    EXPECT_EQ(admin.change_members(yield, {{wanted}}, in(world, seconds(10))).fate, Fate::kOk);
  });
}

wire::PeerProgress peer_of(const wire::Status& leader, std::uint32_t replica) {
  for (const wire::PeerProgress& peer : leader.peers()) {
    if (peer.replica() == replica) return peer;
  }
  ADD_FAILURE() << "r" << replica << " is none of its peers";
  return {};
}

// What is said of a peer beside numbers.
std::string flags_of(const wire::PeerProgress& peer) {
  std::string text = "r" + std::to_string(peer.replica());
  if (peer.in_doubt()) text += ", in doubt";
  if (peer.caught_up()) text += ", caught up";
  if (peer.departing()) text += ", departing";
  return text;
}

// Restarts the node with entries rotten in the middle of its log, cut off from the others.
void damage(Cluster& cluster, NodeId node, bool has_space = true) {
  // Behind the claims, and before the last batches, of which those hold copies.
  constexpr std::uint64_t kSector = 512;
  constexpr std::uint64_t kFirstBatch = (3 + 2 * 8) * kSector;
  cluster.simulation.kill(node);
  for (std::uint64_t i = 0; i < 10; ++i) {
    ASSERT_TRUE(cluster.simulation.rot(node, Key("test.rot").with(i),
                                       {.prefix = std::string(Replica::kLogDirectory) + "/0",
                                        .from = kFirstBatch + 10 * kSector,
                                        .to = kFirstBatch + 30 * kSector}));
  }
  cluster.isolate(node);
  cluster.simulation.start(node);
  cluster.simulation.run_for(seconds(1));
  ASSERT_EQ(cluster.simulation.halted(node), "");
  if (!has_space) return;
  ASSERT_TRUE(cluster.replica(node).core()->in_doubt());
}

std::string loss(const std::string& what, std::uint64_t until) {
  return "has lost synced data: " + what + "; a leader repairs it up to entry " +
         std::to_string(until) + " as soon as a majority with undamaged disks is running";
}

TEST(Notices, TellWhereTheDiskIsDamagedAndWhenThatIsRepaired) {
  std::vector<std::string> told;
  Cluster cluster({.tune = [&told](ReplicaOptions& options) { options.notice = collect(told); }});
  cluster.elect();
  write_sectors(cluster, 60);
  EXPECT_EQ(told, std::vector<std::string>());
  const NodeId node = cluster.followers().front();
  damage(cluster, node);
  const wire::Status status = status_of(cluster, node);
  EXPECT_TRUE(status.damage().starts_with("log/0000000000000001.wal: record ")) << status.damage();
  EXPECT_NE(status.damage().find(" is unreadable, although "), std::string::npos);
  EXPECT_EQ(status.waits_for(), "for a leader to repair its log");
  const std::uint64_t until = status.doubt_until();
  EXPECT_EQ(told, std::vector{loss(status.damage(), until)});
  // Whoever looks only now learns that there is something to look for.
  cluster.simulation.kill(node);
  cluster.simulation.start(node);
  cluster.simulation.run_for(seconds(1));
  EXPECT_EQ(status_of(cluster, node).damage(), "found at an earlier start");
  ASSERT_EQ(told.size(), 2U);
  EXPECT_EQ(told.back(), loss("found at an earlier start", until));
  cluster.isolate(node, false);
  cluster.simulation.run_until([&] { return told.size() > 2; },
                               cluster.simulation.now() + seconds(5));
  ASSERT_EQ(told.size(), 3U);
  EXPECT_EQ(told.back(), "is repaired: a leader has sent the data that was lost");
  EXPECT_EQ(status_of(cluster, node).damage(), "");
}

TEST(Notices, TellEachChangeOfLeaderOnce) {
  std::map<NodeId, std::vector<std::string>> told;
  Cluster cluster({.tune = [&told](ReplicaOptions& options) {
    options.notice = [&told, node = options.log.identity.node](const Notice& notice) {
      told[node].push_back(notice.text.substr(0, notice.text.find(" in term ")));
    };
  }});
  const NodeId first = cluster.elect();
  const std::vector<NodeId> others = cluster.followers();
  cluster.simulation.run_for(seconds(1));
  const std::string follows_first = "follows node " + std::to_string(first.value);
  EXPECT_EQ(told[first], std::vector<std::string>{"leads"});
  for (const NodeId node : others) EXPECT_EQ(told[node], std::vector{follows_first});
  cluster.simulation.kill(first);
  cluster.simulation.kill(others[0]);
  cluster.simulation.run_for(seconds(5));
  EXPECT_EQ(told[others[1]], (std::vector<std::string>{follows_first, "has no leader"}));
}

// R-raft-18.
TEST(Notices, TellThatANodeCannotStartForLackOfSpace) {
  std::vector<std::string> told;
  Cluster cluster({.tune = [&told](ReplicaOptions& options) { options.notice = collect(told); }});
  cluster.elect();
  write_sectors(cluster, 60);
  const NodeId node = cluster.followers().front();
  cluster.simulation.set_disk_faults(node, {.full = true});
  ASSERT_NO_FATAL_FAILURE(damage(cluster, node, /*has_space=*/false));
  ASSERT_EQ(told.size(), 2U);
  EXPECT_TRUE(told[0].starts_with("has lost synced data: log/")) << told[0];
  EXPECT_EQ(told[1], "refuses writes: its disk is full");
  cluster.simulation.set_disk_faults(node, {});
  cluster.isolate(node, false);
  cluster.simulation.run_for(seconds(2));
  EXPECT_TRUE(cluster.settle());
  EXPECT_FALSE(cluster.replica(node).core()->in_doubt());
  EXPECT_FALSE(cluster.replica(node).is_full());
}

TEST(Status, TellsTheLeaderOfAPeerInDoubt) {
  Cluster cluster({});
  const NodeId leader = cluster.elect();
  write_sectors(cluster, 60);
  const NodeId node = cluster.followers().front();
  damage(cluster, node);
  // It answers, and nothing that it is sent comes to its disk.
  cluster.simulation.set_disk_faults(node, {.slow_percent = 100'000'000});
  cluster.isolate(node, false);
  cluster.simulation.run_for(seconds(1));
  const wire::PeerProgress peer = peer_of(status_of(cluster, leader), node.value);
  EXPECT_EQ(flags_of(peer), "r" + std::to_string(node.value) + ", in doubt");
}

TEST(Status, TellsWhoHasCaughtUpWhoIsSilentAndWhoDeparts) {
  Cluster cluster({});
  const NodeId leader = cluster.elect();
  cluster.start_joiner(NodeId(4), ReplicaId(4));
  change(cluster, {.kind = Kind::kAddLearner, .replica = ReplicaId(4), .node = NodeId(4)});
  ASSERT_TRUE(cluster.settle());
  cluster.simulation.run_for(milliseconds(200));
  EXPECT_EQ(flags_of(peer_of(status_of(cluster, leader), 4)), "r4, caught up");
  const NodeId gone = cluster.followers().front();
  cluster.isolate(gone);
  change(cluster, {.kind = Kind::kRemove, .replica = ReplicaId(gone.value)});
  cluster.simulation.run_for(seconds(1));
  const wire::Status status = status_of(cluster, leader);
  const wire::PeerProgress departing = peer_of(status, gone.value);
  EXPECT_EQ(flags_of(departing), "r" + std::to_string(gone.value) + ", departing");
  EXPECT_GT(departing.silent_ms(), 900U);
  ASSERT_TRUE(peer_of(status, 4).has_silent_ms());
  EXPECT_LT(peer_of(status, 4).silent_ms(), 200U);
}

TEST(Status, SaysOfARemovedReplicaThatItIsNoMember) {
  for (const bool leader_itself : {false, true}) {
    Cluster cluster({});
    const NodeId leader = cluster.elect();
    const NodeId gone = leader_itself ? leader : cluster.followers().front();
    change(cluster, {.kind = Kind::kRemove, .replica = ReplicaId(gone.value)});
    cluster.simulation.run_for(seconds(1));
    EXPECT_EQ(status_of(cluster, gone).waits_for(), "for nothing: it is no longer a member")
        << leader_itself;
  }
}

}  // namespace
}  // namespace plumbline::replica::test
