// The service Cluster and the limits of requests, on simulated nodes.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/admin.pb.h"
#include "network/http2/client.h"
#include "nodes/etcd/members/member_list.h"
#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/node.h"
#include "tests/nodes/etcd/elect.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;

constexpr char kUnhealthy[] = "etcdserver: unhealthy cluster";

class EtcdMembers : public ::testing::Test {
 protected:
  void start(std::uint32_t nodes) {
    const auto make = [this](World& world, std::vector<replica::ReplicaOptions> groups) {
      Options options = options_;
      options.engine.reset();
      if (world.self == NodeId(2)) options.requests = limits_of_second_;
      return std::make_unique<Node>(world, std::move(groups.front()), options);
    };
    cluster_ = std::make_unique<replica::test::Cluster>(
        replica::test::Cluster::Settings{.nodes = nodes, .make = make});
    leader_ = test::elect(*cluster_);
  }

  // Returns the text of the error.
  template <class Request>
  std::string call(NodeId server, const std::string& method, const Request& request) {
    http2::Reply reply;
    cluster_->run_client([&](Yield& yield, World& world) {
      http2::Client client(world, cluster_->server(server).address);
      reply = client.call(yield, "/etcdserverpb." + method, request.SerializeAsString(),
                          {.deadline = world.clock.now() + seconds(10)});
    });
    return reply.status.message;
  }
  std::string add(NodeId server, const std::string& url, bool as_learner = false) {
    pb::MemberAddRequest request;
    request.add_peerurls(url);
    request.set_islearner(as_learner);
    return call(server, "Cluster/MemberAdd", request);
  }
  std::string remove(NodeId server, std::uint64_t id) {
    pb::MemberRemoveRequest request;
    request.set_id(id);
    return call(server, "Cluster/MemberRemove", request);
  }
  std::string move_leader(NodeId server, NodeId to) {
    pb::MoveLeaderRequest request;
    request.set_targetid(to.value);
    return call(server, "Maintenance/MoveLeader", request);
  }
  std::string put(NodeId server, int keys, std::size_t bytes = 1) {
    pb::TxnRequest txn;
    for (int key = 0; key < keys; ++key) {
      pb::PutRequest& put = *txn.add_success()->mutable_request_put();
      put.set_key(std::to_string(key));
      put.set_value(Bytes(bytes, 'v'));
    }
    return call(server, "KV/Txn", txn);
  }
  std::vector<pb::Member> members_at(NodeId node) {
    const replica::Group& group = *cluster_->replica(node).group(GroupId(1));
    return list_members(group, group.core()->configuration());
  }

  Options options_;
  RequestLimits limits_of_second_;
  std::unique_ptr<replica::test::Cluster> cluster_;
  NodeId leader_;
};

TEST_F(EtcdMembers, ASingleMemberCommitsBeforeItsSecondOneStarts) {
  start(1);
  EXPECT_EQ(add(leader_, "http://n2:2380"), "");
  ASSERT_EQ(members_at(leader_).size(), 2U);
  EXPECT_FALSE(members_at(leader_).back().islearner());
  EXPECT_EQ(put(leader_, 1), "");
  const std::string unstarted =
      "etcdserver: re-configuration failed due to not enough started members";
  EXPECT_EQ(add(leader_, "http://n3:2380"), unstarted);
  EXPECT_EQ(remove(leader_, 1), unstarted);
  EXPECT_EQ(remove(leader_, 2), "");
  EXPECT_EQ(add(leader_, "http://n2:2380"), "");
  EXPECT_EQ(members_at(leader_).back().id(), 3U) << "no number is given twice";
}

TEST_F(EtcdMembers, AMemberThatHasJustDiedPreventsChangesThatNeedIt) {
  start(3);
  const std::vector<NodeId> others = cluster_->followers();
  cluster_->simulation.kill(others[0]);
  EXPECT_EQ(remove(others[1], others[1].value), kUnhealthy);
  EXPECT_EQ(add(others[1], "http://n4:2380"), kUnhealthy);
  EXPECT_EQ(move_leader(leader_, others[0]),
            "etcdserver: request timed out, leader transfer took too long");
  EXPECT_EQ(remove(others[1], others[0].value), "");
  EXPECT_EQ(members_at(others[1]).size(), 2U);
}

TEST_F(EtcdMembers, WithoutTheStrictCheckADeadMemberPreventsNoAddition) {
  options_.members.is_strict = false;
  start(3);
  cluster_->simulation.kill(cluster_->followers().front());
  EXPECT_EQ(add(leader_, "http://n4:2380"), "");
  EXPECT_EQ(put(leader_, 1), "");
}

TEST_F(EtcdMembers, BadRequestsLeaveTheLogAsItIs) {
  start(3);
  const LogIndex last = cluster_->last_index(leader_);
  const NodeId other = cluster_->followers().front();
  for (const std::string& url : std::vector<std::string>{
           "", "n4:1", "http://n4", "http://n4:0", "http://n4:1/", "ftp://n4:1", "http://a b:1",
           "http://" + std::string(300, 'n') + ":1"}) {
    EXPECT_EQ(add(other, url), "etcdserver: given member URLs are invalid") << url;
  }
  EXPECT_EQ(remove(other, (std::uint64_t{1} << 32) + 1), "etcdserver: member not found");
  EXPECT_EQ(move_leader(other, other), "etcdserver: not leader");
  EXPECT_EQ(cluster_->last_index(leader_), last);
}

TEST_F(EtcdMembers, TheLeaderMovesAndIsRemoved) {
  start(3);
  const NodeId next = cluster_->followers().back();
  EXPECT_EQ(move_leader(leader_, next), "");
  EXPECT_EQ(cluster_->leader(), next);
  EXPECT_EQ(remove(leader_, next.value), "");
  EXPECT_EQ(members_at(leader_).size(), 2U);
  EXPECT_EQ(put(leader_, 1), "");
}

// R-etcd-20
TEST_F(EtcdMembers, OnlyTheLimitsOfTheMemberThatIsAskedCount) {
  limits_of_second_ = {.txn_operations = 200, .bytes = 5000};
  start(3);
  EXPECT_EQ(put(NodeId(1), 129), "etcdserver: too many operations in txn request");
  EXPECT_EQ(put(NodeId(2), 201), "etcdserver: too many operations in txn request");
  EXPECT_EQ(put(NodeId(2), 200), "");
  EXPECT_EQ(put(NodeId(2), 1, 5000), "etcdserver: request is too large");
  EXPECT_EQ(put(NodeId(1), 1, 5000), "");
  ASSERT_TRUE(cluster_->settle());
  for (const NodeId node : cluster_->nodes) {
    EXPECT_EQ(cluster_->replica(node).state().revision(), Revision(3));
  }
}

TEST_F(EtcdMembers, AQuietWatcherGetsProgressAtTheGivenInterval) {
  options_.progress_interval = seconds(2);
  start(1);
  pb::WatchRequest request;
  request.mutable_create_request()->set_key("k");
  request.mutable_create_request()->set_progress_notify(true);
  int responses = 0;
  cluster_->run_client([&](Yield& yield, World& world) {
    http2::Client client(world, cluster_->server(leader_).address);
    http2::ClientCall watch = client.begin(yield, "/etcdserverpb.Watch/Watch",
                                           {.deadline = world.clock.now() + seconds(10)});
    watch.write(yield, request.SerializeAsString());
    while (watch.read(yield)) ++responses;
  });
  EXPECT_GE(responses, 5);
  EXPECT_LE(responses, 6) << "its creation, and a report every 2 s";
}

TEST(EtcdMemberRecords, AStartWithOldFlagsKeepsThePeerUrlsOfAnUpdate) {
  mvcc::MemoryBackend backend;
  Members members;
  const auto store = [&](Method method, const std::string& peer, const std::string& client) {
    pb::Member member;
    member.set_id(1);
    if (!peer.empty()) member.add_peerurls(peer);
    if (!client.empty()) member.add_clienturls(client);
    members.publish(method, member, backend);
  };
  store(Method::kIntroduceMember, "http://old:2380", "");
  store(Method::kUpdateMember, "http://new:2380", "");
  store(Method::kIntroduceMember, "http://old:2380", "");
  store(Method::kUpdateMember, "", "https://0.0.0.0:2379");
  EXPECT_EQ(Members(backend).client_address_of(ReplicaId(1)), (Address{"new", 2379}));
}

}  // namespace
}  // namespace plumbline::etcd
