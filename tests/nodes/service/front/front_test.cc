#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "network/http1/client.h"
#include "network/http2/client.h"
#include "nodes/map/node.h"
#include "nodes/service/raft_front/raft_front.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::service {
namespace {

using replica::test::in;
using testing::HasSubstr;

constexpr const char* kSlowMethod = "/test.Slow/Call";

struct FailingExecutor {
  Problem forwarding_problem() const { return problem; }

  Problem problem;
};

// Three members of a map, each with a route and a method of its own.
class MapFront : public testing::Test {
 protected:
  std::unique_ptr<replica::Replica> make(World& world,
                                         const std::vector<replica::ReplicaOptions>& groups) {
    auto node = std::make_unique<map::Node>(world, groups, FrontOptions());
    auto& front = static_cast<RaftFront&>(*front_of(*node));
    front.check_forwarding(executor_);
    front.http().add("GET", "/version",
                     [](Yield&, const http1::Request&) { return http1::Response{.body = "own"}; });
    front.grpc().add(kSlowMethod, [&world](Yield& yield, http2::ServerCall call) {
      world.tasks.sleep_until(yield, in(world, milliseconds(500)));
      call.write(yield, "done");
      return http2::GrpcStatus();
    });
    return node;
  }

  std::string get(NodeId node, const std::string& path) {
    http1::Reply reply;
    cluster_.run_client([&](Yield& yield, World& world) {
      reply = http1::ask(yield, world, cluster_.server(node).address,
                         {.method = "GET", .path = path}, in(world, seconds(30)));
    });
    return std::to_string(reply.status) + " " + reply.body;
  }
  void pass(Duration time) {
    cluster_.simulation.run_until([] { return false; }, cluster_.simulation.now() + time);
  }

  FailingExecutor executor_;
  replica::test::Cluster cluster_{{.make = std::bind_front(&MapFront::make, this)}};
  NodeId leader_ = cluster_.elect();
  Address address_ = cluster_.server(leader_).address;
};

TEST_F(MapFront, RouteOfTheStoreReplacesTheCommonOne) {
  EXPECT_EQ(get(leader_, "/version"), "200 own");
}

TEST_F(MapFront, LeaderThatIsCutOffIsNotReadyEvenBeforeItStepsDown) {
  EXPECT_EQ(get(leader_, "/readyz"), "200 ok\n");
  cluster_.isolate(leader_);
  EXPECT_EQ(get(leader_, "/health"), R"(503 {"health":"false","reason":"no leader"})");
}

TEST_F(MapFront, MemberThatCannotForwardIsNotReady) {
  executor_.problem = "refused";
  EXPECT_THAT(get(leader_, "/readyz"), HasSubstr("[-]forwarding failed: refused\n"));
}

TEST_F(MapFront, LeaderWhoseFollowersCannotSyncIsNotReady) {
  ASSERT_TRUE(cluster_.settle());
  for (const NodeId node : cluster_.followers())
    cluster_.simulation.set_disk_faults(node, {.slow_percent = 100'000'000});
  cluster_.call([](Yield& yield, World& world, client::KvClient& client) {
    static_cast<void>(client.put(yield, "k", "v", in(world, milliseconds(100))));
  });
  EXPECT_THAT(get(leader_, "/readyz"), HasSubstr("[-]commit failed"));
}

TEST_F(MapFront, HealthWatchReportsEachChange) {
  std::vector<Bytes> seen;
  cluster_.start_client([&](Yield& yield, World& world) {
    http2::Client client(world, address_);
    http2::ClientCall watch = client.begin(yield, "/grpc.health.v1.Health/Watch");
    watch.write(yield, "");
    while (const std::optional<Bytes> message = watch.read(yield)) seen.push_back(*message);
  });
  for (const bool is_cut_off : {false, true, false}) {
    cluster_.isolate(leader_, is_cut_off);
    pass(seconds(10));
  }
  EXPECT_THAT(seen, testing::ElementsAre("\x08\x01", "\x08\x02", "\x08\x01"));
}

TEST_F(MapFront, StoppingNodeFinishesItsCallsAndRefusesNewOnes) {
  const auto has_answer = cluster_.start_client([&](Yield& yield, World& world) {
    EXPECT_EQ(http2::Client(world, address_).call(yield, kSlowMethod, "").message, "done");
  });
  pass(milliseconds(100));
  bool has_stopped = false;
  cluster_.replica(leader_).wind_down([&] { has_stopped = *has_answer; });
  pass(milliseconds(100));
  EXPECT_THAT(get(leader_, "/readyz"), HasSubstr("[-]shutdown failed"));
  cluster_.run_client([&](Yield& yield, World& world) {
    EXPECT_TRUE(http2::Client(world, address_).call(yield, kSlowMethod, "").unprocessed);
  });
  pass(milliseconds(500));
  EXPECT_TRUE(has_stopped);
}

TEST(MetricsText, LabelIsEscaped) { EXPECT_EQ(label("a", "\"\\\n"), R"(a="\"\\\n")"); }

}  // namespace
}  // namespace plumbline::service
