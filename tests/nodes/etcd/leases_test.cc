// Keep-alives and other calls to the leader, when it is slow, far away or gone.
#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/auth.pb.h"
#include "network/etcd/messages.pb.h"
#include "network/http2/client.h"
#include "nodes/etcd/node.h"
#include "nodes/world/node_streams.h"
#include "tests/nodes/etcd/streams_fixture.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd::streams_test {
namespace {

using http2::GrpcCode;

void pass(Yield& yield, World& world, Duration time) {
  world.tasks.sleep_until(yield, world.clock.now() + time);
}

// One stream of keep-alives.
class Renewals {
 public:
  using Renewed = std::pair<std::int64_t, std::int64_t>;  // lease and time to live

  Renewals(Yield& yield, Client& client)
      : yield_(yield), call_(client.begin("Lease/LeaseKeepAlive")) {}

  void send(std::int64_t lease) {
    pb::LeaseKeepAliveRequest request;
    request.set_id(lease);
    call_.write(yield_, request.SerializeAsString());
  }
  Renewed next() {
    const auto response = parsed<pb::LeaseKeepAliveResponse>(call_.read(yield_));
    return {response.id(), response.ttl()};
  }
  std::int64_t renew(std::int64_t lease) {
    send(lease);
    return next().second;
  }

 private:
  Yield& yield_;
  http2::ClientCall call_;
};

void delay_links(Cluster& cluster, Duration delay) {
  for (const NodeId from : cluster.nodes) {
    for (const NodeId to : cluster.nodes) {
      if (from != to) cluster.simulation.set_link_settings(from, to, {delay, delay});
    }
  }
}

TEST_F(EtcdStreams, KeepAlivesShareTheirRoundTripsAndKeepTheirOrder) {
  constexpr int kPairs = 2200;  // more than a stream reads ahead
  delay_links(cluster_, milliseconds(5));
  for (const NodeId node : {leader_, cluster_.followers().front()}) {
    cluster_.run_client([&](Yield& yield, World& world) {
      Client client(yield, world, address(node));
      const std::int64_t lease = client.grant(10);
      Renewals stream(yield, client);
      const Instant begun = world.clock.now();
      for (int absent = 1; absent <= kPairs; ++absent) {
        stream.send(lease);
        stream.send(absent);
      }
      for (int absent = 1; absent <= kPairs; ++absent) {
        ASSERT_EQ(stream.next(), Renewals::Renewed(lease, 10));
        ASSERT_EQ(stream.next(), Renewals::Renewed(absent, 0));
      }
      EXPECT_LT(world.clock.now(), begun + seconds(1));
    });
  }
}

TEST_F(EtcdStreams, CallsToAFrozenLeaderEndWithItsTerm) {
  cluster_.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, address(cluster_.followers().front()));
    const std::int64_t lease = client.grant(5);
    http2::Client other(world, address(cluster_.followers().front()));
    const auto session = parsed<pb::OpenClientResponse>(
        other.call(yield, "/plumbline.Retries/OpenClient", {}).message);
    cluster_.simulation.pause(leader_);
    const Instant begun = world.clock.now();
    http2::ClientCall plain = client.begin("KV/Put");
    http2::ClientCall numbered =
        client.begin("KV/Put", {{"client-id", std::to_string(session.client_id())},
                                {"client-sequence", "1"},
                                {"client-first-unfinished", "1"}});
    pb::PutRequest put;
    put.set_key("a");
    plain.write(yield, put.SerializeAsString());
    numbered.write(yield, put.SerializeAsString());
    EXPECT_EQ(Renewals(yield, client).renew(lease), 5);
    EXPECT_EQ(plain.wait_for_status(yield).message,
              "etcdserver: request timed out, possibly due to previous leader failure");
    EXPECT_TRUE(numbered.wait_for_status(yield).ok());
    EXPECT_LT(world.clock.now(), begun + seconds(3));
  });
}

TEST_F(EtcdStreams, EachMethodThatRequiresALeaderEndsWithoutOne) {
  const NodeId follower = cluster_.followers().front();
  cluster_.run_client([&](Yield& yield, World& world) {
    const http2::GrpcStatus no_leader{GrpcCode::kUnavailable, "etcdserver: no leader"};
    Client client(yield, world, address(follower));
    client.put("a", "1");
    http2::ClientCall idle = client.begin("Lease/LeaseKeepAlive", {{"hasleader", "true"}});
    pass(yield, world, seconds(5));
    EXPECT_FALSE(idle.over());
    cluster_.isolate(follower);
    EXPECT_EQ(idle.wait_for_status(yield), no_leader);
    const Instant begun = world.clock.now();
    for (const char* const method :
         {"Lease/LeaseKeepAlive", "Lease/LeaseTimeToLive", "Maintenance/Status",
          "Cluster/MemberList", "Auth/UserList", "KV/Range"}) {
      EXPECT_EQ(client.begin(method, {{"hasleader", "true"}}).wait_for_status(yield), no_leader);
    }
    EXPECT_LT(world.clock.now(), begun + milliseconds(100));
  });
}

TEST_F(EtcdStreams, LongLeaseKeepsItsRemainingTimeUntilItIsRenewed) {
  std::int64_t silent = 0;
  std::int64_t renewed = 0;
  const auto at = [&](NodeId node, const auto& calls) {
    cluster_.run_client([&](Yield& yield, World& world) {
      Client client(yield, world, address(node));
      calls(yield, client);
    });
  };
  at(leader_, [&](Yield&, Client& client) {
    silent = client.grant(70);
    renewed = client.grant(70);
  });
  cluster_.simulation.run_for(seconds(45));
  at(leader_, [&](Yield& yield, Client& client) {
    for (int i = 0; i < 50; ++i) client.put("a", "1", silent);  // a snapshot replaces the log
    EXPECT_LE(client.time_left(silent), 25);
    EXPECT_EQ(Renewals(yield, client).renew(renewed), 70);
  });
  const auto check = [&](Yield&, Client& client) {
    EXPECT_GE(client.time_left(silent), 24);
    EXPECT_LE(client.time_left(silent), 35);
    EXPECT_GE(client.time_left(renewed), 68);
  };
  const std::vector<NodeId> followers = cluster_.followers();
  cluster_.simulation.kill(leader_);
  at(followers.front(), check);
  for (const NodeId node : followers) cluster_.simulation.kill(node);
  at(cluster_.elect(), check);
  cluster_.simulation.run_for(seconds(36));
  at(leader_, [&](Yield&, Client& client) { EXPECT_EQ(client.count("a"), 0); });
}

TEST_F(EtcdStreams, KeepAlivesDoNotWaitForApplying) {
  cluster_.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, address(cluster_.followers().front()));
    const std::int64_t held = client.grant(2);
    pb::LeaseRevokeRequest revoke;
    revoke.set_id(client.grant(30));
    // The leader applies only entries that are on its own disk.
    cluster_.simulation.set_disk_faults(leader_, {.slow_percent = 5'000'000});
    http2::ClientCall revoking = client.begin("Lease/LeaseRevoke");
    revoking.write(yield, revoke.SerializeAsString());
    pass(yield, world, milliseconds(100));
    const replica::Replica& leader = cluster_.replica(leader_);
    Renewals stream(yield, client);
    stream.send(revoke.id());
    // For longer than the TTL. A leader that lags still longer makes way.
    const Instant end = world.clock.now() + replica::Lag::kBehindAfter - milliseconds(300);
    while (world.clock.now() < end) {
      ASSERT_LT(leader.applied(), leader.core()->commit());
      stream.send(held);
      ASSERT_EQ(stream.next(), Renewals::Renewed(held, 2));
    }
    EXPECT_FALSE(revoking.over());
    cluster_.simulation.set_disk_faults(leader_, {});
    for (stream.send(held);; stream.send(held)) {
      const auto [lease, ttl] = stream.next();
      ASSERT_EQ(ttl, lease == held ? 2 : 0);
      if (lease != held) break;
    }
  });
}

TEST(EtcdLeases, LeaseDoesNotExpireWhileItsKeepAliveWaits) {
  Cluster cluster{
      {.tune =
           [](replica::ReplicaOptions& options) { options.raft.election_timeout = seconds(10); },
       .make = make_node}};
  cluster.start_all();
  cluster.simulation.run_for(seconds(25));
  const NodeId leader = cluster.elect();
  cluster.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, cluster.server(leader).address);
    const std::int64_t first = client.grant(2);
    const std::int64_t queued = client.grant(2);
    delay_links(cluster, milliseconds(1500));
    Renewals stream(yield, client);
    stream.send(first);
    pass(yield, world, seconds(1));
    stream.send(queued);
    EXPECT_EQ(stream.next(), Renewals::Renewed(first, 2));
    EXPECT_EQ(stream.next(), Renewals::Renewed(queued, 2));
  });
}

TEST(EtcdLeases, TimeOfALeaseBeginsWhenTheLeaderHasReplayedItsLog) {
  Cluster cluster{{.tune = [](replica::ReplicaOptions& options) { options.apply_batch = 1; },
                   .make =
                       [](World& world, std::vector<replica::ReplicaOptions> groups) {
                         const Options slow{.engine = std::nullopt,
                                            .slicing = {32, milliseconds(500), 2 << 10}};
                         return std::make_unique<Node>(world, std::move(groups.front()), slow);
                       }}};
  NodeId leader = cluster.elect();
  std::int64_t lease = 0;
  cluster.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, cluster.server(leader).address);
    pb::LeaseRevokeRequest large;
    large.set_id(client.grant(30));
    for (int i = 0; i < 100; ++i) client.put(std::to_string(i), "1", large.id());
    lease = client.grant(2);
    http2::ClientCall revoking = client.begin("Lease/LeaseRevoke");
    revoking.write(yield, large.SerializeAsString());
    pass(yield, world, milliseconds(500));
  });
  for (const NodeId node : cluster.nodes) cluster.simulation.kill(node);
  cluster.start_all();
  cluster.simulation.run_until([&] { return cluster.leader().has_value(); },
                               cluster.simulation.now() + seconds(5));
  ASSERT_TRUE(cluster.leader());
  leader = *cluster.leader();
  cluster.run_client([&](Yield& yield, World& world) {
    const replica::Group& group = *cluster.replica(leader).group(GroupId(1));
    pass(yield, world, seconds(3));
    ASSERT_FALSE(group.has_replayed());
    while (!group.has_replayed()) pass(yield, world, milliseconds(100));
    pass(yield, world, seconds(1));  // a client that was refused pauses before its next attempt
    Client client(yield, world, cluster.server(leader).address);
    EXPECT_EQ(Renewals(yield, client).renew(lease), 2);
    pass(yield, world, seconds(3));
    EXPECT_EQ(client.time_left(lease), -1);
  });
}

// Refuses connections to other nodes while `is_closed` is true.
struct Firewall final : Streams {
  Firewall(World& own, const bool& closed)
      : inner(own.streams), is_closed(closed), world(with_streams(own, *this)) {}
  Result<std::unique_ptr<Listener>> listen(const Address& at) override { return inner.listen(at); }
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& to) override {
    if (is_closed) return Errc::kRefused;
    return inner.connect(yield, to);
  }

  Streams& inner;
  const bool& is_closed;
  World world;
};

TEST(EtcdForwarding, MemberThatCannotCallTheLeaderReportsItUntilItCan) {
  bool is_closed = true;
  std::list<Firewall> walls;
  std::vector<std::string> notices;
  Cluster cluster{{.make = [&](World& world, std::vector<replica::ReplicaOptions> groups) {
    groups.front().notice = replica::test::collect(notices);
    return make_node(walls.emplace_back(world, is_closed).world, std::move(groups));
  }}};
  cluster.elect();
  const NodeId follower = cluster.followers().front();
  cluster.run_client([&](Yield& yield, World& world) {
    pb::PutRequest put;
    put.set_key("a");
    Client client(yield, world, cluster.server(follower).address);
    EXPECT_EQ(client.call("KV/Put", put.SerializeAsString()).status.message,
              "etcdserver: this member cannot reach the leader");
  });
  const Executor& executor = static_cast<Node&>(cluster.replica(follower)).service().executor();
  ASSERT_TRUE(executor.forwarding_problem());
  EXPECT_EQ(std::ranges::count(notices, *executor.forwarding_problem()), 2)
      << "once by each follower";
  is_closed = false;
  cluster.simulation.run_for(seconds(1));
  EXPECT_FALSE(executor.forwarding_problem());
}

}  // namespace
}  // namespace plumbline::etcd::streams_test
