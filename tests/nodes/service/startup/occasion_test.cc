#include "nodes/service/startup/occasion.h"

#include <gtest/gtest.h>

#include <memory>

#include "nodes/fiber/fiber.h"
#include "nodes/replica/member_file.h"
#include "nodes/replica/origin_file.h"
#include "sim/world.h"

namespace plumbline::startup {
namespace {

constexpr std::uint64_t kStore = 7;

wire::Origin origin_that_awaits(std::uint32_t listed) {
  wire::Origin origin;
  origin.set_cause(wire::Origin::BY_COMMAND);
  origin.set_since(1);
  origin.set_listed(listed);
  return origin;
}

// The node has joined a cluster that waited for three nodes. Later it has lost its data, and now
// starts again within the same process.
wire::Origin origin_after_restart(const wire::Origin& stored) {
  wire::Origin found;
  sim::Simulation simulation{sim::Options()};
  simulation.add_node(NodeId(1), "n1", [&](World& world) {
    wire::OriginFile file;
    *file.mutable_origin() = stored;
    file.set_store(kStore);
    EXPECT_TRUE(replica::write_origin_file(Yield::never(), world.disk, file));
    EXPECT_TRUE(replica::write_member_file(
        Yield::never(), world.disk,
        {.replica = ReplicaId(1), .stage = witness::Past::Stage::kForgetful}));
    replica::ReplicaOptions options;
    options.join = true;
    options.joined_store = raft::GroupIdentity(kStore);
    const auto prepared =
        prepare_start(world, options, {.listen = {}, .joined = origin_that_awaits(3)});
    EXPECT_TRUE(prepared);
    if (prepared) found = prepared->origin();
    return std::make_unique<Node>();
  });
  simulation.start(NodeId(1));
  simulation.run_until([&] { return found.since() != 0; }, simulation.now() + seconds(1));
  return found;
}

TEST(Occasion, EmptiedNodeWaitsForListedNodesOnlyIfItsClusterHasNeverServed) {
  const wire::Origin served = origin_after_restart(origin_that_awaits(0));
  EXPECT_EQ(served.cause(), wire::Origin::BY_COMMAND);
  EXPECT_EQ(served.listed(), 0U);
  EXPECT_EQ(origin_after_restart(origin_that_awaits(3)).listed(), 3U);
}

TEST(Occasion, FailedReadDoesNotHideAnInterruptedRestore) {
  sim::Simulation simulation{sim::Options()};
  simulation.add_node(NodeId(1), "n1", [&](World& world) {
    wire::OriginFile file;
    file.set_is_restoring(true);
    EXPECT_TRUE(replica::write_origin_file(Yield::never(), world.disk, file));
    simulation.set_disk_faults(NodeId(1), {.read_error_ppm = 1'000'000});
    EXPECT_FALSE(prepare_start(world, {}, {.listen = {}}));
    simulation.set_disk_faults(NodeId(1), {});
    EXPECT_TRUE(replica::read_origin_file(Yield::never(), world.disk).is_restoring());
    return std::make_unique<Node>();
  });
  simulation.start(NodeId(1));
  EXPECT_TRUE(simulation.is_up(NodeId(1)));
}

}  // namespace
}  // namespace plumbline::startup
