// Nodes with two groups of different machines (tests/harness/counterd), as processes.

#include <filesystem>

#include "nodes/client/kv_client.h"
#include "tests/harness/slow/support.h"

namespace plumbline::harness {
namespace {

class GroupsTest : public ClusterTest {
 protected:
  GroupsTest() { program_ = COUNTERD; }

  // Counts up in group 2 and puts into group 1, then reads both.
  void use_both(std::uint32_t id, int times, int expected) {
    const auto node = client(id, [=, this](World& world, Yield& yield) {
      const Instant limit = world.clock.now() + real::kPatience;
      client::KvClient map(world, with_session(cluster_->servers()));
      client::KvClient counter(world, {.servers = cluster_->servers(),
                                       .group = GroupId(2),
                                       .session = true,
                                       .name = "counter"});
      for (int i = 0; i < times; ++i) {
        EXPECT_EQ(counter.append(yield, "any", "+", limit).fate, client::Fate::kOk);
        EXPECT_EQ(map.put(yield, "k", std::to_string(i), limit).fate, client::Fate::kOk);
      }
      EXPECT_EQ(counter.get(yield, "any", limit).value, std::to_string(expected));
      EXPECT_EQ(map.get(yield, "k", limit).value, std::to_string(times - 1));
    });
    ASSERT_TRUE(all_done(real::kPatience));
  }
};

TEST_F(GroupsTest, KeepTheirStatesThroughKills) {
  start(three_nodes());
  use_both(900, 30, 30);
  for (const NodeId node : cluster_->nodes()) cluster_->kill(node);
  for (const NodeId node : cluster_->nodes()) cluster_->start(node);
  use_both(901, 20, 50);
  const std::string store = directory_.path() + "/cluster/n1/store/";
  EXPECT_FALSE(std::filesystem::is_empty(store + "snapshots-2"));
  EXPECT_FALSE(cluster_->unexpected_death());
}

}  // namespace
}  // namespace plumbline::harness
