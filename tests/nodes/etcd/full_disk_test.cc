#include <gtest/gtest.h>

#include <memory>
#include <utility>
#include <vector>

#include "nodes/etcd/node.h"
#include "tests/nodes/etcd/maintained_store.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd {
namespace {

using client::Fate;
using replica::test::Cluster;
using replica::test::in;

// R-raft-22: also when the storage engine is the first to meet it.
TEST(EtcdFullDisk, StopsWritesUntilItHasSpace) {
  constexpr storage::EngineOptions kFlushesOften{
      .flush_bytes = 1 << 10, .cache_bytes = 16 << 10, .table_bytes = 8 << 10};
  Cluster cluster(
      {.nodes = 1,
       .tune = [](replica::ReplicaOptions& options) { options.snapshot_log_entries = 10; },
       .make =
           [=](World& world, std::vector<replica::ReplicaOptions> groups) {
             return std::make_unique<Node>(world, std::move(groups.front()),
                                           Options{.engine = kFlushesOften});
           }});
  const NodeId node = cluster.elect();
  int stored = 0;
  const auto put_until_it_fails = [&](int most) {
    cluster.call([&](Yield& yield, World& world, client::KvClient& store) {
      for (int i = 0; i < most; ++i) {
        const Bytes value = std::to_string(stored) + Bytes(500, 'v');
        if (store.put(yield, "k", value, in(world, seconds(2))).fate != Fate::kOk) return;
        ++stored;
      }
    });
  };
  put_until_it_fails(20);
  ASSERT_EQ(stored, 20);
  cluster.simulation.set_disk_faults(node, {.full = true});
  put_until_it_fails(1000);
  EXPECT_LT(stored, 1000);
  cluster.simulation.run_for(seconds(5));
  EXPECT_EQ(cluster.simulation.halted(node), "");
  cluster.simulation.kill(node);
  cluster.simulation.start(node);
  cluster.simulation.run_for(seconds(5));
  EXPECT_EQ(cluster.simulation.halted(node), "");
  cluster.simulation.set_disk_faults(node, {});
  cluster.simulation.run_for(seconds(5));
  const int before = stored;
  put_until_it_fails(50);
  EXPECT_EQ(stored, before + 50);
}

TEST(EtcdFullDisk, IsListedAsAnAlarmAndAllowsASnapshot) {
  MaintainedStore store({}, {}, 1);
  store.fill(3, 10'000);
  store.cluster.simulation.set_disk_faults(store.server, {.full = true});
  int puts = 0;
  while (store.put("k", noise(100'000, puts)).ok()) ASSERT_LT(++puts, 1000);
  EXPECT_EQ(store.alarms(), (std::set<Alarm>{{pb::NOSPACE, 1}}));
  EXPECT_GT(store.save().size(), 30'000U);
  store.cluster.simulation.set_disk_faults(store.server, {});
  store.cluster.simulation.run_for(seconds(5));
  EXPECT_TRUE(store.alarms().empty());
}

}  // namespace
}  // namespace plumbline::etcd
