// A bit of one of the storage engine's tables flips. PLUMBLINE_CASES=10 tries more of
// them.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/node.h"
#include "tests/checker/support/cases.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd {
namespace {

using client::Fate;
using replica::test::Cluster;
using replica::test::in;

constexpr int kKeys = 40;
// Fewer than ten say nothing about how often a fault does harm.
constexpr std::uint64_t kSeeds = std::max(std::uint64_t{10}, std::uint64_t{checker::cases(40)});
// Next to nothing stays in memory.
constexpr storage::EngineOptions kUncachedEngine{
    .flush_bytes = 8 << 10, .cache_bytes = 1 << 10, .table_bytes = 32 << 10};

class EtcdDamage : public ::testing::Test {
 protected:
  static Cluster::Settings settings(std::uint32_t nodes, std::uint64_t seed) {
    return {.nodes = nodes,
            .seed = seed,
            .tune =
                [](replica::ReplicaOptions& options) {
                  options.snapshot_log_entries = 10;
                  options.raft.trailing_entries = 4;
                },
            .make =
                [](World& world, std::vector<replica::ReplicaOptions> groups) {
                  return std::make_unique<Node>(world, std::move(groups.front()),
                                                Options{.engine = kUncachedEngine});
                }};
  }
  static Bytes key(int i) { return "key" + std::to_string(i); }
  // Cannot be compressed, so that most of a table is data.
  static Bytes value(int i) {
    Bytes bytes;
    for (int j = 0; j < 100; ++j) append_number(bytes, combine(i, j));
    return bytes;
  }
  static void put_all(Cluster& cluster) {
    cluster.call([](Yield& yield, World& world, client::KvClient& store) {
      for (int i = 0; i < kKeys; ++i) {
        EXPECT_EQ(store.put(yield, key(i), value(i), in(world, seconds(30))).fate, Fate::kOk);
      }
    });
  }
  // Reads all keys from what one node has applied. Returns the number of answers.
  static int read_from(Cluster& cluster, NodeId node) {
    int answers = 0;
    cluster.call(
        [&](Yield& yield, World& world, client::KvClient& store) {
          for (int i = 0; i < kKeys; ++i) {
            const auto read = store.get(yield, key(i), in(world, seconds(1)));
            if (read.fate != Fate::kOk) continue;
            ++answers;
            EXPECT_EQ(read.value, value(i));
          }
        },
        {.servers = {cluster.server(node)}});
    return answers;
  }
  static std::uint64_t seeds() { return checker::scaled(kSeeds); }
  // Their paths, without those of checkpoints.
  static std::vector<std::string> tables_of(Disk& disk) {
    const std::string root = Node::kDirectory;
    std::vector<std::string> tables;
    const auto states = *disk.list(Yield::never(), root);
    for (const std::string& state : states) {
      if (state.find('.') != std::string::npos) continue;
      const auto names = *disk.list(Yield::never(), root + "/" + state);
      for (const std::string& name : names) {
        if (name.ends_with(".sst")) tables.push_back(root + "/" + state + "/" + name);
      }
    }
    return tables;
  }
  static void damage(Cluster& cluster, NodeId node, std::uint64_t seed) {
    cluster.simulation.kill(node);
    const std::vector<std::string> tables = tables_of(*cluster.simulation.current_image(node));
    ASSERT_FALSE(tables.empty());
    const std::string& table = tables[seed % tables.size()];
    EXPECT_TRUE(cluster.simulation.rot(node, Key("damage").with(seed), {.prefix = table}));
    cluster.simulation.start(node);
  }
};

// R-raft-19
TEST_F(EtcdDamage, AFollowerFetchesItsStateFromTheLeader) {
  std::uint64_t repaired = 0;
  for (std::uint64_t seed = 1; seed <= seeds(); ++seed) {
    SCOPED_TRACE(seed);
    Cluster cluster(settings(3, seed));
    cluster.elect();
    put_all(cluster);
    ASSERT_TRUE(cluster.settle());
    const NodeId follower = cluster.followers().front();
    const Incarnation before = cluster.simulation.incarnation(follower);
    damage(cluster, follower, seed);
    read_from(cluster, follower);
    cluster.simulation.run_for(seconds(5));
    ASSERT_TRUE(cluster.settle());
    EXPECT_EQ(cluster.simulation.halted(follower), "");
    EXPECT_EQ(read_from(cluster, follower), kKeys);
    EXPECT_EQ(cluster.replica(follower).state().digest(),
              cluster.replica(*cluster.leader()).state().digest());
    if (cluster.simulation.incarnation(follower).value > before.value + 1) ++repaired;
  }
  EXPECT_GT(repaired, seeds() * 3 / 4);
}

TEST_F(EtcdDamage, ANodeWithoutOthersStopsAndNamesTheFile) {
  std::uint64_t halted = 0;
  for (std::uint64_t seed = 1; seed <= seeds(); ++seed) {
    SCOPED_TRACE(seed);
    Cluster cluster(settings(1, seed));
    cluster.elect();
    put_all(cluster);
    damage(cluster, NodeId(1), seed);
    const int answers = read_from(cluster, NodeId(1));
    const std::string& reason = cluster.simulation.halted(NodeId(1));
    if (reason.empty()) {
      EXPECT_EQ(answers, kKeys);
      continue;
    }
    ++halted;
    EXPECT_NE(reason.find(std::string(Node::kDirectory) + "/"), std::string::npos) << reason;
  }
  EXPECT_GT(halted, seeds() / 2);
}

}  // namespace
}  // namespace plumbline::etcd
