#include "nodes/replica/held_space.h"

#include <gtest/gtest.h>

#include <memory>

#include "tests/nodes/replica/cluster.h"

namespace plumbline::replica::test {
namespace {

// An engine that closes leaves such a job, which removes its obsolete files.
TEST(HeldSpaceTest, JobKeepsThePortsOfANodeThatHasEnded) {
  Cluster::Settings settings;
  settings.nodes = 1;
  Cluster cluster(settings);
  cluster.run_client([](Yield& yield, World& world) {
    std::shared_ptr<HeldSpace> disk = HeldSpace::make(world);
    const std::weak_ptr<HeldSpace> ports = disk;
    bool had_ports = false;
    disk->world().workers.post(nullptr, [&] { had_ports = !ports.expired(); });
    disk.reset();
    world.tasks.sleep_until(yield, in(world, seconds(1)));
    EXPECT_TRUE(had_ports);
    EXPECT_TRUE(ports.expired());
  });
}

}  // namespace
}  // namespace plumbline::replica::test
