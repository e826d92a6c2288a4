// Watches and leases on three simulated nodes.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "network/http2/client.h"
#include "nodes/etcd/node.h"
#include "tests/nodes/etcd/streams_fixture.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd::streams_test {
namespace {

using http2::GrpcCode;

// One stream of watchers.
class Watch {
 public:
  Watch(Yield& yield, Client& client, const http2::Metadata& metadata = {})
      : yield_(yield), call_(client.begin("Watch/Watch", metadata)) {}

  void create(const Bytes& key, std::int64_t from = 0) {
    pb::WatchRequest request;
    request.mutable_create_request()->set_key(key);
    request.mutable_create_request()->set_range_end(Bytes(1, '\0'));
    request.mutable_create_request()->set_start_revision(from);
    request.mutable_create_request()->set_prev_kv(true);
    call_.write(yield_, request.SerializeAsString());
    EXPECT_TRUE(next().created());
  }
  pb::WatchResponse next() { return parsed<pb::WatchResponse>(call_.read(yield_)); }
  http2::GrpcStatus wait_for_status() { return call_.wait_for_status(yield_); }
  // "put k=v@2" or "delete k@3 (v)", with the previous value.
  std::string next_event() {
    while (event_ == response_.events_size()) {
      response_ = next();
      event_ = 0;
    }
    const auto event = parsed<pb::Event>(response_.events(event_++));
    const std::string at = "@" + std::to_string(event.kv().mod_revision());
    return (event.type() == pb::Event::PUT ? "put " + event.kv().key() + "=" + event.kv().value()
                                           : "delete " + event.kv().key()) +
           at + (event.has_prev_kv() ? " (" + event.prev_kv().value() + ")" : "");
  }

 private:
  Yield& yield_;
  http2::ClientCall call_;
  pb::WatchResponse response_;
  int event_ = 0;
};

TEST(EtcdWatchers, AtAFollowerDoNotWaitForAHeartbeat) {
  const auto with_rare_heartbeats = [](replica::ReplicaOptions& options) {
    options.raft.election_timeout = seconds(2);
    options.raft.heartbeat_interval = milliseconds(500);
  };
  Cluster cluster{{.tune = with_rare_heartbeats, .make = make_node}};
  const NodeId leader = cluster.elect();
  cluster.run_client([&](Yield& yield, World& world) {
    Client writer(yield, world, cluster.server(leader).address);
    Client reader(yield, world, cluster.server(cluster.followers().front()).address);
    Watch watch(yield, reader);
    watch.create("k");
    for (int i = 0; i < 3; ++i) {
      writer.put("k", "v");
      const Instant answered = world.clock.now();
      watch.next_event();
      EXPECT_LT(world.clock.now() - answered, milliseconds(50));
    }
  });
}

TEST(EtcdWatchers, AreSoonRefusedByANodeThatWaitsToBeAdded) {
  Cluster cluster{{.nodes = 1,
                   .tune = [](replica::ReplicaOptions& options) { options.join = true; },
                   .make = make_node}};
  cluster.start_all();
  cluster.run_client([&](Yield& yield, World& world) {
    const Instant asked = world.clock.now() + seconds(1);
    world.tasks.sleep_until(yield, asked);
    Client client(yield, world, cluster.servers().front().address);
    EXPECT_EQ(Watch(yield, client).wait_for_status().message, "etcdserver: no leader");
    EXPECT_LT(world.clock.now() - asked, seconds(3));
  });
}

// R-etcd-11: a busy leader takes commands later; it does not refuse them.
TEST(EtcdLoad, PutsWaitForABusyLeader) {
  constexpr int kPuts = 20;
  Cluster cluster{{.tune = [](replica::ReplicaOptions& options) { options.open_proposals_max = 1; },
                   .make = make_node}};
  cluster.elect();
  for (const NodeId node : cluster.nodes) {
    cluster.run_client([&](Yield& yield, World& world) {
      int done = 0;
      for (int i = 0; i < kPuts; ++i) {
        world.tasks.spawn("put", [&, i](Yield& own) {
          Client client(own, world, cluster.server(node).address);
          client.put(std::to_string(i), "x");
          ++done;
        });
      }
      while (done < kPuts) world.tasks.sleep_until(yield, world.clock.now() + milliseconds(10));
    });
  }
}

// R-etcd-3: the server's own time limit is for finding a leader, not for reading.
TEST(EtcdLoad, ALongRangeIsAnswered) {
  constexpr int kKeys = 400;
  constexpr storage::EngineOptions kUncached{.flush_bytes = 64 << 10, .cache_bytes = 1 << 10};
  Cluster cluster{
      {.nodes = 1, .make = [=](World& world, std::vector<replica::ReplicaOptions> groups) {
         return std::make_unique<Node>(world, std::move(groups.front()),
                                       Options{.engine = kUncached});
       }}};
  const NodeId node = cluster.elect();
  cluster.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, cluster.server(node).address);
    for (int i = 0; i < kKeys; ++i) client.put("k" + std::to_string(i), Bytes(1000, 'v'));
  });
  cluster.simulation.run_for(seconds(1));
  cluster.simulation.set_disk_faults(node, {.slow_percent = 5'000'000});
  http2::Reply reply;
  Duration taken;
  cluster.run_client([&](Yield& yield, World& world) {
    pb::RangeRequest range;
    range.set_key("k");
    range.set_range_end("l");
    const Instant begun = world.clock.now();
    http2::Client client(world, cluster.server(node).address);
    reply = client.call(yield, "/etcdserverpb.KV/Range", range.SerializeAsString(), {});
    taken = world.clock.now() - begun;
  });
  ASSERT_TRUE(reply.status.ok()) << reply.status.message;
  EXPECT_EQ(parsed<pb::RangeResponse>(reply.message).kvs_size(), kKeys);
  EXPECT_GT(taken.ns, seconds(7).ns);
}

// R-etcd-9, R-etcd-15
TEST_F(EtcdStreams, EachMemberReportsChanges) {
  cluster_.run_client([&](Yield& yield, World& world) {
    Client writer(yield, world, address(leader_));
    EXPECT_EQ(writer.put("a", "1"), 2);
    for (const NodeId node : cluster_.nodes) {
      Client client(yield, world, address(node));
      Watch watch(yield, client);
      watch.create("a", 2);
      EXPECT_EQ(watch.next_event(), "put a=1@2");
    }
    Client client(yield, world, address(cluster_.followers().front()));
    Watch watch(yield, client);
    watch.create("a");
    writer.put("a", "2");
    EXPECT_EQ(watch.next_event(), "put a=2@3 (1)");
    pb::DeleteRangeRequest erase;
    erase.set_key("a");
    writer.call<pb::DeleteRangeResponse>("KV/DeleteRange", erase);
    EXPECT_EQ(watch.next_event(), "delete a@4 (2)");
  });
}

// R-etcd-16
TEST_F(EtcdStreams, WatchBelowTheCompactionIsCanceled) {
  cluster_.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, address(leader_));
    for (int i = 0; i < 4; ++i) client.put("a", std::to_string(i));
    pb::CompactionRequest compact;
    compact.set_revision(4);
    client.call<pb::CompactionResponse>("KV/Compact", compact);
    Watch watch(yield, client);
    watch.create("a", 3);
    const pb::WatchResponse response = watch.next();
    EXPECT_TRUE(response.canceled());
    EXPECT_EQ(response.compact_revision(), 4);
    watch.create("a", 4);
    EXPECT_EQ(watch.next_event(), "put a=2@4");
    EXPECT_EQ(watch.next_event(), "put a=3@5 (2)");
  });
}

// R-etcd-15: events of one revision that are too many to be kept in memory.
TEST_F(EtcdStreams, DeletionOfManyKeysIsReportedAtOnce) {
  constexpr int kTxns = 20;
  constexpr int kKeys = 100;  // of each
  cluster_.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, address(leader_));
    for (int i = 0; i < kTxns; ++i) {
      pb::TxnRequest txn;
      for (int j = 0; j < kKeys; ++j) {
        pb::PutRequest& put = *txn.add_success()->mutable_request_put();
        put.set_key(std::to_string(1000 + i) + "/" + std::to_string(1000 + j));
        put.set_value(Bytes(1000, 'x'));
      }
      client.call<pb::TxnResponse>("KV/Txn", txn);
    }
    Watch watch(yield, client);
    watch.create("1");
    pb::DeleteRangeRequest erase;
    erase.set_key("1");
    erase.set_range_end("2");
    client.call<pb::DeleteRangeResponse>("KV/DeleteRange", erase);
    const pb::WatchResponse response = watch.next();
    ASSERT_EQ(response.events_size(), kTxns * kKeys);
    const auto last = parsed<pb::Event>(response.events(kTxns * kKeys - 1));
    EXPECT_EQ(last.kv().key(), "1019/1099");
    EXPECT_EQ(last.prev_kv().value().size(), 1000);
    client.put("2", "next");
    EXPECT_EQ(watch.next_event(), "put 2=next@23");
  });
}

TEST_F(EtcdStreams, WatchEndsWithoutALeader) {
  const NodeId follower = cluster_.followers().front();
  cluster_.run_client([&](Yield& yield, World& world) {
    const http2::GrpcStatus no_leader{GrpcCode::kUnavailable, "etcdserver: no leader"};
    Client client(yield, world, address(follower));
    Watch patient(yield, client);
    patient.create("a");
    Watch watch(yield, client, {{"hasleader", "true"}});
    watch.create("a");
    cluster_.isolate(follower);
    EXPECT_EQ(watch.wait_for_status(), no_leader);
    EXPECT_EQ(Watch(yield, client, {{"hasleader", "true"}}).wait_for_status(), no_leader);
    // After the text above, etcd's client would not resume at another member.
    const http2::GrpcStatus sent_away = patient.wait_for_status();
    EXPECT_EQ(sent_away.code, GrpcCode::kUnavailable);
    EXPECT_NE(sent_away, no_leader);
  });
}

// A follower that a snapshot brings up to date reports what it has not applied itself.
TEST_F(EtcdStreams, WatchGoesOnAcrossASnapshot) {
  const NodeId follower = cluster_.followers().front();
  cluster_.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, address(follower));
    Watch watch(yield, client);
    watch.create("k");
    cluster_.isolate(follower);
    Client writer(yield, world, address(leader_));
    for (int i = 0; i < 100; ++i) writer.put("k", std::to_string(i));
    cluster_.isolate(follower, false);
    EXPECT_EQ(watch.next_event(), "put k=0@2");
    for (int i = 1; i < 100; ++i) {
      EXPECT_EQ(watch.next_event(), "put k=" + std::to_string(i) + "@" + std::to_string(i + 2) +
                                        " (" + std::to_string(i - 1) + ")");
    }
  });
}

// R-etcd-5, R-etcd-6: also through a member that does not lead.
TEST_F(EtcdStreams, LeaseLivesAsLongAsItIsKeptAlive) {
  cluster_.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, address(cluster_.followers().front()));
    const std::int64_t lease = client.grant(5);
    client.put("a", "1", lease);
    client.put("b", "1", lease);
    Watch watch(yield, client);
    watch.create("a");
    http2::ClientCall keep_alive = client.begin("Lease/LeaseKeepAlive");
    pb::LeaseKeepAliveRequest request;
    request.set_id(lease);
    const auto renew = [&] {
      keep_alive.write(yield, request.SerializeAsString());
      return parsed<pb::LeaseKeepAliveResponse>(keep_alive.read(yield)).ttl();
    };
    for (int i = 0; i < 4; ++i) {
      world.tasks.sleep_until(yield, world.clock.now() + seconds(4));
      EXPECT_EQ(renew(), 5);
    }
    const Instant renewed = world.clock.now();
    EXPECT_EQ(client.time_left(lease), 4);
    EXPECT_EQ(watch.next_event(), "delete a@4 (1)");
    EXPECT_EQ(watch.next_event(), "delete b@4 (1)");
    EXPECT_GE(world.clock.now(), renewed + seconds(4));
    EXPECT_LE(world.clock.now(), renewed + seconds(6));
    EXPECT_EQ(renew(), 0);
    EXPECT_EQ(client.time_left(lease), -1);
  });
}

TEST_F(EtcdStreams, NewLeaderGivesLeasesTheirFullTime) {
  std::int64_t lease = 0;
  cluster_.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, address(leader_));
    lease = client.grant(30);
    client.put("a", "1", lease);
    world.tasks.sleep_until(yield, world.clock.now() + seconds(25));
  });
  cluster_.simulation.kill(leader_);
  const NodeId next = cluster_.elect();
  cluster_.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, address(next));
    EXPECT_GE(client.time_left(lease), 25);
    world.tasks.sleep_until(yield, world.clock.now() + seconds(20));
    EXPECT_EQ(client.count("a"), 1);
    world.tasks.sleep_until(yield, world.clock.now() + seconds(12));
    EXPECT_EQ(client.count("a"), 0);
  });
}

// R-etcd-6: otherwise its client would rely on a lease that the next leader has ended.
TEST_F(EtcdStreams, DeposedLeaderKeepsNoLeaseAlive) {
  cluster_.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, address(leader_));
    pb::LeaseKeepAliveRequest request;
    request.set_id(client.grant(5));
    http2::ClientCall keep_alive = client.begin("Lease/LeaseKeepAlive");
    cluster_.isolate(leader_);
    keep_alive.write(yield, request.SerializeAsString());
    EXPECT_EQ(keep_alive.wait_for_status(yield),
              (http2::GrpcStatus{GrpcCode::kUnavailable, "etcdserver: no leader"}));
    EXPECT_EQ(keep_alive.read(yield), std::nullopt);
  });
}

TEST_F(EtcdStreams, LeasesAreListedAndRevoked) {
  cluster_.run_client([&](Yield& yield, World& world) {
    Client client(yield, world, address(leader_));
    const std::int64_t lease = client.grant(1);
    client.put("a", "1", lease);
    const auto all =
        client.call<pb::LeaseLeasesResponse>("Lease/LeaseLeases", pb::LeaseLeasesRequest());
    ASSERT_EQ(all.leases_size(), 1);
    EXPECT_EQ(all.leases(0).id(), lease);
    pb::LeaseTimeToLiveRequest look_up;
    look_up.set_id(lease);
    look_up.set_keys(true);
    const auto found = client.call<pb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive", look_up);
    EXPECT_EQ(found.grantedttl(), 2) << "the shortest that etcd grants";
    ASSERT_EQ(found.keys_size(), 1);
    EXPECT_EQ(found.keys(0), "a");
    pb::LeaseRevokeRequest revoke;
    revoke.set_id(lease);
    client.call<pb::LeaseRevokeResponse>("Lease/LeaseRevoke", revoke);
    EXPECT_EQ(client.count("a"), 0);
    EXPECT_EQ(client.call("Lease/LeaseRevoke", revoke.SerializeAsString()).status,
              (http2::GrpcStatus{GrpcCode::kNotFound, "etcdserver: requested lease not found"}));
    pb::LeaseGrantRequest grant;
    grant.set_ttl(9'000'000'001);
    EXPECT_EQ(client.call("Lease/LeaseGrant", grant.SerializeAsString()).status,
              (http2::GrpcStatus{GrpcCode::kOutOfRange, "etcdserver: too large lease TTL"}));
  });
}

}  // namespace
}  // namespace plumbline::etcd::streams_test
