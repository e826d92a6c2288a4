// Clients that reach only a follower.

#include <gtest/gtest.h>

#include "nodes/world/address.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::replica::test {
namespace {

class Forwarding : public testing::Test {
 protected:
  void tune(ReplicaOptions& options) {
    options.nodes = [this] {
      std::map<NodeId, NodeAddresses> all;
      for (const client::Server& one : cluster_.servers())
        all[one.node].for_clients = text_of(one.address);
      return all;
    };
    options.authorize = [this, self = options.self.value](const Stream&, BytesView,
                                                          Subject) -> Result<Bytes> {
      if (self == refuses_.value) return Error{Errc::kInvalid, "no right"};
      return Bytes();
    };
  }

  wire::ClientReply::Result put_at_follower(NodeId to, bool is_forwarded = false) {
    wire::ClientRequest request = put_request("k", "v");
    request.set_forward_to(to.value);
    request.set_forward_ms(100);
    request.set_is_forwarded(is_forwarded);
    return cluster_.ask(follower_, request).result();
  }

  void SetUp() override { ASSERT_TRUE(cluster_.settle()); }

  NodeId refuses_;
  Cluster cluster_{{.tune = [this](ReplicaOptions& options) { tune(options); }}};
  const NodeId leader_ = cluster_.elect();
  const NodeId follower_ = cluster_.followers().front();
};

TEST_F(Forwarding, ClientWritesOnceIfTheLeaderIsUnlistedOrOutOfReach) {
  std::vector<client::Server> servers{cluster_.server(follower_)};
  for (const char* const expected : {"x", "xx"}) {
    cluster_.call(
        [&](Yield& yield, World& world, client::KvClient& store) {
          EXPECT_EQ(store.append(yield, "k", "x", in(world, seconds(5))).fate, client::Fate::kOk);
          EXPECT_EQ(store.get(yield, "k", in(world, seconds(5))).value, expected);
        },
        {.servers = servers, .session = servers.size() == 2});
    servers.emplace_back(cluster_.server(leader_)).address.port = 1;
  }
}

TEST_F(Forwarding, OperatorMovesTheLeadership) {
  cluster_.operate(
      [&](Yield& yield, World& world, client::Admin& admin) {
        EXPECT_EQ(
            admin.transfer_leadership(yield, ReplicaId(follower_.value), in(world, seconds(5)))
                .fate,
            client::Fate::kOk);
      },
      {.servers = {cluster_.server(follower_)}});
  EXPECT_EQ(cluster_.elect(), follower_);
}

TEST_F(Forwarding, RequestMakesOneHopAndOnlyToTheNamedLeader) {
  EXPECT_EQ(put_at_follower({}), wire::ClientReply::NOT_LEADER);
  EXPECT_EQ(put_at_follower(cluster_.followers().back()), wire::ClientReply::NOT_LEADER);
  EXPECT_EQ(put_at_follower(leader_, /*is_forwarded=*/true), wire::ClientReply::NOT_LEADER);
  EXPECT_EQ(put_at_follower(leader_), wire::ClientReply::OK);
}

TEST_F(Forwarding, BothMembersCheckTheRight) {
  const LogIndex before = cluster_.last_index(leader_);
  refuses_ = follower_;
  EXPECT_EQ(put_at_follower(leader_), wire::ClientReply::INVALID);
  refuses_ = leader_;
  EXPECT_EQ(put_at_follower(leader_), wire::ClientReply::NOT_LEADER);
  EXPECT_EQ(cluster_.last_index(leader_), before);
}

TEST_F(Forwarding, SilenceOfTheLeaderLeavesTheOutcomeUnknown) {
  EXPECT_EQ(put_at_follower(leader_), wire::ClientReply::OK);
  cluster_.isolate(leader_);
  EXPECT_EQ(put_at_follower(leader_), wire::ClientReply::UNKNOWN);
  EXPECT_EQ(put_at_follower(leader_), wire::ClientReply::NOT_LEADER) << "it finds no connection";
}

}  // namespace
}  // namespace plumbline::replica::test
