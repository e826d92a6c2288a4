#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/etcd/node.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd {
namespace {

TEST(EtcdStop, StartAfterAPlannedStopAppliesNoEntryAgain) {
  replica::test::Cluster cluster(
      {.nodes = 1, .make = [](World& world, std::vector<replica::ReplicaOptions> groups) {
         return std::make_unique<Node>(world, std::move(groups.front()));
       }});
  const NodeId id = cluster.elect();
  const auto node = [&] { return static_cast<Node*>(cluster.simulation.node(id)); };
  const auto group = [&] { return node()->group(node()->options().group); };
  cluster.call([](Yield& yield, World& world, client::KvClient& store) {
    for (int i = 0; i < 20; ++i) {
      const Instant deadline = replica::test::in(world, seconds(2));
      EXPECT_EQ(store.put(yield, std::to_string(i), "v", deadline).fate, client::Fate::kOk);
    }
  });
  const LogIndex applied = group()->applied();
  const Revision revision = group()->state().revision();
  ASSERT_LT(*group()->state().durable(), applied);

  bool done = false;
  node()->wind_down([&] { done = true; });
  cluster.simulation.run_for(milliseconds(900));
  ASSERT_TRUE(done);
  cluster.simulation.kill(id);
  cluster.simulation.start(id);
  cluster.elect();
  EXPECT_GE(*group()->state().durable(), applied);
  EXPECT_EQ(group()->state().revision(), revision);
}

}  // namespace
}  // namespace plumbline::etcd
