// Nodes that join a cluster that runs, and a leader that is asked to end.

#include <gtest/gtest.h>
#include <signal.h>

#include <fstream>

#include "nodes/client/admin.h"
#include "nodes/client/kv_client.h"
#include "nodes/world/address.h"
#include "scenarios/processes/store_process.h"
#include "tests/harness/slow/support.h"
#include "tests/real/support.h"
#include "tests/scenarios/processes/replica_flags.h"

namespace plumbline::harness {
namespace {

using client::Fate;

constexpr std::uint32_t kMembers = 3;
constexpr NodeId kJoiner{kMembers + 1};
// Only node 1 can time out during a test. Any other leader was handed the leadership.
const char* election_ms(NodeId node) { return node == NodeId(1) ? "4000" : "600000"; }

class MembershipTest : public ::testing::Test {
 protected:
  MembershipTest() {
    for (std::uint32_t i = 1; i <= kJoiner.value; ++i) {
      const std::string log = directory_.path() + "/n" + std::to_string(i) + ".log";
      processes_.push_back(
          std::make_unique<StoreProcess>(StoreProcess::Options{NodeId(i), PLUMBD, log}));
      servers_.push_back({NodeId(i), processes_.back()->clients_address()});
    }
  }

  StoreProcess& process(NodeId node) { return *processes_.at(node.value - 1); }
  const client::Server& server(NodeId node) { return servers_.at(node.value - 1); }

  // It is told where the nodes up to `last_known` are.
  void start(NodeId node, std::vector<std::string> flags, NodeId last_known = kJoiner) {
    for (const auto& peer : processes_) {
      if (peer->node() > last_known) continue;
      const std::string address = text_of(peer->peers_address());
      flags.insert(flags.end(), {"--peer", std::to_string(peer->node().value) + "=" + address});
    }
    flags.insert(flags.end(), {"--members", "1,2,3", "--election-timeout-ms", election_ms(node),
                               "--heartbeat-ms", "200", "--snapshot-log-entries", "50",
                               "--trailing-entries", "10"});
    set_replica_flags(process(node), std::move(flags));
    ASSERT_TRUE(process(node).start().ok());
    EXPECT_TRUE(until([&] { return process(node).is_ready(); }));
  }
  // Asked again and again, for nothing of this process wakes the loop up.
  bool until(const std::function<bool()>& holds) {
    constexpr Duration kPause = milliseconds(5);
    for (auto left = real::kPatience.ns / kPause.ns; left > 0 && !holds(); --left) {
      loop_.run_until([] { return false; }, kPause);
    }
    return holds();
  }
  // Runs `body` as a node of this process to its end.
  void run(UniqueFunction<void(World&, Yield&, const client::Options&)> body) {
    real::AsioWorldOptions options;
    options.self = NodeId(900);
    options.seed = 1;
    auto world = real::AsioWorld::open(loop_, std::move(options), sink_);
    ASSERT_TRUE(world.ok());
    bool done = false;
    const client::Options store = with_session(servers_);
    (*world)->world().tasks.spawn("test", [&, &ports = (*world)->world()](Yield& yield) {
      body(ports, yield, store);
      done = true;
    });
    EXPECT_TRUE(loop_.run_until([&] { return done; }, real::kPatience));
    (*world)->stop();
  }

  real::TempDirectory directory_;
  real::EventLoop loop_;
  trace::NullSink sink_;
  std::vector<std::unique_ptr<StoreProcess>> processes_;
  std::vector<client::Server> servers_;
};

Instant deadline(World& world) { return world.clock.now() + real::kPatience; }

void put_many(World& world, Yield& yield, client::KvClient& store, int from, int to) {
  for (int i = from; i < to; ++i) {
    const std::string key = "k" + std::to_string(i);
    ASSERT_EQ(store.put(yield, key, "v", deadline(world)).fate, Fate::kOk) << key;
  }
}

std::optional<wire::Status> leader_of(World& world, Yield& yield, client::Admin& admin,
                                      const std::vector<client::Server>& servers) {
  for (const client::Server& server : servers) {
    auto status = admin.status(yield, server, deadline(world));
    if (status && status->role() == "leader") return status;
  }
  return std::nullopt;
}

// R-raft-19, R-raft-22; and a leader that is asked to end is followed by another at once.
TEST_F(MembershipTest, AnEmptyNodeJoinsBySnapshotAndALeaderThatEndsHandsOver) {
  for (std::uint32_t i = 1; i <= kMembers; ++i) start(NodeId(i), {});
  run([&](World& world, Yield& yield, const client::Options& options) {
    client::KvClient store(world, options);
    put_many(world, yield, store, 0, 200);
  });
  start(kJoiner, {"--join", "--replica", "7"});
  std::optional<wire::Status> before;
  run([&](World& world, Yield& yield, const client::Options& options) {
    client::Admin admin(world, options);
    client::MemberChange change;
    change.kind = client::MemberChange::Kind::kAddVoter;
    change.replica = ReplicaId(7);
    change.node = kJoiner;
    const auto added = admin.change_members(yield, {.changes = {change}}, deadline(world));
    ASSERT_EQ(added.fate, Fate::kOk) << added.detail;
    client::KvClient store(world, options);
    put_many(world, yield, store, 200, 220);
    const Instant limit = deadline(world);
    while (world.clock.now() < limit && !(before && before->members().voters_size() == 4)) {
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(20));
      before = leader_of(world, yield, admin, servers_);
    }
    const auto joined = admin.status(yield, server(kJoiner), deadline(world));
    ASSERT_TRUE(before && joined);
    EXPECT_GT(joined->first_index(), 100U) << "what lies before came as a snapshot";
    EXPECT_EQ(before->members().voters_size(), 4);
  });
  ASSERT_TRUE(before);
  StoreProcess& leader = process(NodeId(before->node()));
  leader.terminate();
  run([&](World& world, Yield& yield, const client::Options& options) {
    client::KvClient store(world, options);
    put_many(world, yield, store, 220, 240);
    EXPECT_EQ(store.get(yield, "k7", deadline(world)).value, "v");
    client::Admin admin(world, options);
    const auto after = leader_of(world, yield, admin, servers_);
    ASSERT_TRUE(after);
    EXPECT_NE(after->node(), before->node());
    EXPECT_EQ(after->term(), before->term() + 1) << "one election, and that was won";
  });
  EXPECT_TRUE(until([&] { return leader.has_ended(); }));
  for (const auto& process : processes_) {
    EXPECT_FALSE(process->died_by_itself()) << *process->died_by_itself();
  }
}

TEST_F(MembershipTest, ANodeJoinsWhoseAddressNobodyKnewAtTheStart) {
  const std::string peers = directory_.path() + "/peers";
  // The file overrides the address that the node announces.
  std::ofstream(peers) << "# a mistake\n4=127.0.0.1:9\n";
  for (std::uint32_t i = 1; i <= kMembers; ++i) {
    start(NodeId(i), {"--peers-file", peers}, /*last_known=*/NodeId(kMembers));
  }
  start(kJoiner, {"--join", "--replica", "4"});
  run([&](World& world, Yield& yield, const client::Options& options) {
    client::KvClient store(world, options);
    put_many(world, yield, store, 0, 20);
    client::Admin admin(world, options);
    client::MemberChange change;
    change.kind = client::MemberChange::Kind::kAddVoter;
    change.replica = ReplicaId(4);
    change.node = kJoiner;
    const auto added = admin.change_members(yield, {.changes = {change}}, deadline(world));
    ASSERT_EQ(added.fate, Fate::kOk) << added.detail;
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    const auto waiting = admin.status(yield, server(kJoiner), deadline(world));
    ASSERT_TRUE(waiting);
    EXPECT_EQ(waiting->last_index(), 0U) << "nobody can reach it";
  });
  std::ofstream(peers) << "4=" << text_of(process(kJoiner).peers_address()) << "\n";
  for (std::uint32_t i = 1; i <= kMembers; ++i) process(NodeId(i)).signal(SIGHUP);
  run([&](World& world, Yield& yield, const client::Options& options) {
    client::Admin admin(world, options);
    std::optional<wire::Status> joined;
    const Instant limit = deadline(world);
    while (world.clock.now() < limit && !(joined && joined->members().voters_size() == 4)) {
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(20));
      joined = admin.status(yield, server(kJoiner), deadline(world));
    }
    ASSERT_TRUE(joined);
    EXPECT_EQ(joined->members().voters_size(), 4);
    client::Options only = options;
    only.servers = {server(kJoiner)};
    client::KvClient store(world, only);
    EXPECT_EQ(store.get(yield, "k19", deadline(world)).value, "v");
  });
}

}  // namespace
}  // namespace plumbline::harness
