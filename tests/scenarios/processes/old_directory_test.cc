// The directory of a group's snapshots, from the time when a node had one group only.

#include <filesystem>
#include <memory>
#include <string>

#include "nodes/replica/replica.h"
#include "tests/real/support.h"

namespace plumbline::replica {
namespace {

class OldDirectoryTest : public real::RealTest {
 protected:
  // The only member of group 7.
  std::unique_ptr<real::AsioWorld> start(std::uint32_t incarnation) {
    real::AsioWorldOptions options;
    options.self = NodeId(1);
    options.incarnation = Incarnation(incarnation);
    options.directory = directory_.path();
    auto world = open(std::move(options));
    world->start([](World& ports) {
      ReplicaOptions only;
      only.group = GroupId(7);
      only.self = ReplicaId(1);
      only.members = {{ReplicaId(1), NodeId(1)}};
      only.client_address = loopback();
      only.log.identity = {.cluster = 1, .node = NodeId(1)};
      only.snapshot_log_entries = 5;
      only.raft.trailing_entries = 0;
      return std::make_unique<Replica>(ports, only);
    });
    EXPECT_TRUE(eventually([&] { return replica(*world).core() != nullptr; }));
    return world;
  }
  static Replica& replica(real::AsioWorld& world) { return *static_cast<Replica*>(world.node()); }
  void put(real::AsioWorld& world, const Bytes& key) {
    const Command command{.kind = CommandKind::kPut, .key = key, .value = "v"};
    bool done = false;
    replica(world).group(GroupId(7))->propose(encode(command), [&](Reply reply) {
      EXPECT_EQ(reply.how, Ended::kDone);
      done = true;
    });
    ASSERT_TRUE(eventually([&] { return done; }));
  }
};

TEST_F(OldDirectoryTest, IsTakenOverByAGroupWithAnotherNumber) {
  auto world = start(1);
  ASSERT_TRUE(eventually([&] { return replica(*world).core()->leading() != nullptr; }));
  for (int i = 0; i < 20; ++i) put(*world, std::to_string(i));
  ASSERT_TRUE(eventually([&] { return replica(*world).core()->base().index > LogIndex(10); }));
  const auto values = replica(*world).machine().values();
  world->stop();
  const std::string own = directory_.path() + "/" + Group::snapshot_directory(GroupId(7));
  std::filesystem::rename(own, directory_.path() + "/" + Replica::kSnapshotDirectory);
  world = start(2);
  EXPECT_FALSE(replica(*world).core()->in_doubt());
  EXPECT_TRUE(eventually([&] { return replica(*world).machine().values() == values; }));
  EXPECT_FALSE(std::filesystem::is_empty(own));
}

}  // namespace
}  // namespace plumbline::replica
