// Accounts and repeated requests, on three simulated members.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/admin.pb.h"
#include "network/etcd/auth.pb.h"
#include "network/http2/client.h"
#include "nodes/base/base64.h"
#include "nodes/etcd/node.h"
#include "tests/nodes/etcd/elect.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using http2::GrpcCode;
using http2::Metadata;

class EtcdAccounts : public ::testing::Test {
 protected:
  template <class Request>
  http2::Reply call(NodeId server, const std::string& method, const Request& request,
                    const Metadata& metadata) {
    http2::Reply reply;
    const std::string path = method.starts_with('/') ? method : "/etcdserverpb." + method;
    cluster_.run_client([&](Yield& yield, World& world) {
      http2::Client client(world, cluster_.server(server).address);
      reply = client.call(yield, path, request.SerializeAsString(),
                          {world.clock.now() + seconds(10), metadata});
    });
    return reply;
  }
  template <class Request>
  GrpcCode code_of(const std::string& method, const Request& request, const Metadata& metadata) {
    return call(follower_, method, request, metadata).status.code;
  }

  static pb::PutRequest put(const Bytes& key, std::int64_t lease = 0) {
    pb::PutRequest request;
    request.set_key(key);
    request.set_lease(lease);
    return request;
  }
  static pb::RangeRequest range(const Bytes& key, const Bytes& end = "") {
    pb::RangeRequest request;
    request.set_key(key);
    request.set_range_end(end);
    return request;
  }
  static pb::AuthenticateRequest credentials(const std::string& name, const std::string& password) {
    pb::AuthenticateRequest request;
    request.set_name(name);
    request.set_password(password);
    return request;
  }

  // With a role of the same name.
  void add_user(const std::string& name) {
    pb::AuthUserAddRequest user;
    user.set_name(name);
    user.set_password("password of " + name);
    pb::AuthRoleAddRequest role;
    role.set_name(name);
    pb::AuthUserGrantRoleRequest grant;
    grant.set_user(name);
    grant.set_role(name);
    EXPECT_EQ(code_of("Auth/UserAdd", user, root_), GrpcCode::kOk);
    EXPECT_EQ(code_of("Auth/RoleAdd", role, root_), GrpcCode::kOk);
    EXPECT_EQ(code_of("Auth/UserGrantRole", grant, root_), GrpcCode::kOk);
  }
  void permit(pb::Permission::Type type, const Bytes& key, const Bytes& end) {
    pb::AuthRoleGrantPermissionRequest request;
    request.set_name("ann");
    request.mutable_perm()->set_permtype(type);
    request.mutable_perm()->set_key(key);
    request.mutable_perm()->set_range_end(end);
    EXPECT_EQ(code_of("Auth/RoleGrantPermission", request, root_), GrpcCode::kOk);
  }
  Metadata sign_in(const std::string& name) {
    pb::AuthenticateResponse response;
    const http2::Reply reply =
        call(leader_, "Auth/Authenticate", credentials(name, "password of " + name), {});
    EXPECT_TRUE(reply.status.ok() && response.ParseFromString(reply.message))
        << reply.status.message;
    return {{"token", response.token()}};
  }
  // Ann may read and write from a to c, and only write from w to x.
  void enable() {
    add_user("root");
    add_user("ann");
    permit(pb::Permission::READWRITE, "a", "b");
    permit(pb::Permission::READWRITE, "b", "c");
    permit(pb::Permission::WRITE, "w", "x");
    EXPECT_EQ(code_of("Auth/AuthEnable", pb::AuthEnableRequest(), {}), GrpcCode::kOk);
    root_ = sign_in("root");
    ann_ = sign_in("ann");
  }

  // Each member continues from a snapshot.
  void restart_all() {
    for (int n = 0; n < 25; ++n) EXPECT_EQ(code_of("KV/Put", put("filler"), root_), GrpcCode::kOk);
    for (const NodeId node : cluster_.nodes) cluster_.simulation.kill(node);
    leader_ = test::elect(cluster_);
    follower_ = cluster_.followers().front();
  }
  void wait(Duration time) {
    cluster_.run_client([&](Yield& yield, World& world) {
      world.tasks.sleep_until(yield, world.clock.now() + time);
    });
  }

  Metadata numbered(Metadata metadata, std::uint64_t client, int sequence) {
    metadata.emplace_back("client-id", std::to_string(client));
    metadata.emplace_back("client-sequence", std::to_string(sequence));
    return metadata;
  }
  std::uint64_t open_client(const Metadata& metadata) {
    pb::OpenClientResponse response;
    EXPECT_TRUE(response.ParseFromString(
        call(follower_, "/plumbline.Retries/OpenClient", pb::OpenClientRequest(), metadata)
            .message));
    return response.client_id();
  }
  std::int64_t revision_of_put(NodeId server, const Metadata& metadata) {
    pb::PutResponse response;
    EXPECT_TRUE(response.ParseFromString(call(server, "KV/Put", put("a"), metadata).message));
    return response.header().revision();
  }

  char secrets_ = 0;
  bool are_required_ = false;
  replica::test::Cluster cluster_{
      {.tune =
           [](replica::ReplicaOptions& options) {
             options.snapshot_log_entries = 20;
             options.raft.trailing_entries = 4;
           },
       .make =
           [this](World& world, std::vector<replica::ReplicaOptions> groups) {
             Options options;
             options.accounts = {
                 .draw_secret = [this](std::size_t bytes) { return Bytes(bytes, ++secrets_); },
                 .are_required = are_required_,
                 .bcrypt_cost = 4,
                 .token_ttl = seconds(20)};
             return std::make_unique<Node>(world, std::move(groups.front()), options);
           }}};
  NodeId leader_ = test::elect(cluster_);
  NodeId follower_ = cluster_.followers().front();
  Metadata root_;
  Metadata ann_;
};

TEST_F(EtcdAccounts, FiveHundredLoginsAtOnceAreServed) {
  enable();
  int served = 0;
  cluster_.run_client([&](Yield& yield, World& world) {
    http2::Client client(world, cluster_.server(follower_).address);
    std::vector<http2::ClientCall> calls;
    for (int i = 0; i < 500; ++i) {
      calls.push_back(client.begin(yield, "/etcdserverpb.Auth/Authenticate"));
      calls.back().write(yield, credentials("ann", "password of ann").SerializeAsString());
    }
    for (http2::ClientCall& one : calls) served += one.wait_for_status(yield).ok() ? 1 : 0;
  });
  EXPECT_EQ(served, 500);
}

TEST_F(EtcdAccounts, MessagesOfAStreamCountAsUseOfItsToken) {
  enable();
  for (const std::string method : {"Lease/LeaseKeepAlive", "Watch/Watch"}) {
    const Metadata token = sign_in("ann");
    cluster_.run_client([&](Yield& yield, World& world) {
      http2::Client client(world, cluster_.server(follower_).address);
      http2::ClientCall stream =
          client.begin(yield, "/etcdserverpb." + method, {.metadata = token});
      for (int i = 0; i < 5; ++i) {
        stream.write(yield, {});
        world.tasks.sleep_until(yield, world.clock.now() + seconds(5));
      }
    });
    EXPECT_EQ(code_of("KV/Range", range("a"), token), GrpcCode::kOk) << method;
    EXPECT_EQ(code_of("KV/Range", range("a"), root_), GrpcCode::kUnauthenticated);
  }
}

TEST_F(EtcdAccounts, EachPartOfARequestNeedsItsPermission) {
  enable();
  EXPECT_EQ(code_of("KV/Range", range("a", "c"), ann_), GrpcCode::kOk);
  EXPECT_EQ(code_of("KV/Range", range("a", "ca"), ann_), GrpcCode::kPermissionDenied);
  EXPECT_EQ(code_of("KV/Range", range("w"), ann_), GrpcCode::kPermissionDenied);
  pb::PutRequest blind = put("w");
  EXPECT_EQ(code_of("KV/Put", blind, ann_), GrpcCode::kOk);
  blind.set_prev_kv(true);
  EXPECT_EQ(code_of("KV/Put", blind, ann_), GrpcCode::kPermissionDenied);

  pb::TxnRequest txn;
  *txn.add_success()->mutable_request_put() = put("a");
  EXPECT_EQ(code_of("KV/Txn", txn, ann_), GrpcCode::kOk);
  pb::TxnRequest comparing = txn;
  comparing.add_compare()->set_key("w");
  EXPECT_EQ(code_of("KV/Txn", comparing, ann_), GrpcCode::kPermissionDenied);
  *txn.add_failure()->mutable_request_txn()->add_success()->mutable_request_range() = range("z");
  EXPECT_EQ(code_of("KV/Txn", txn, ann_), GrpcCode::kPermissionDenied);
  EXPECT_EQ(cluster_.replica(leader_).state().revision(), Revision(3));
}

TEST_F(EtcdAccounts, ALeaseNeitherShowsNorDeletesTheKeysOfOthers) {
  enable();
  pb::LeaseGrantRequest grant;
  grant.set_id(7);
  grant.set_ttl(600);
  EXPECT_EQ(code_of("Lease/LeaseGrant", grant, root_), GrpcCode::kOk);
  EXPECT_EQ(code_of("KV/Put", put("z", 7), root_), GrpcCode::kOk);
  pb::LeaseTimeToLiveRequest look;
  look.set_id(7);
  EXPECT_EQ(code_of("Lease/LeaseTimeToLive", look, ann_), GrpcCode::kOk);
  look.set_keys(true);
  EXPECT_EQ(code_of("Lease/LeaseTimeToLive", look, ann_), GrpcCode::kPermissionDenied);
  EXPECT_EQ(code_of("KV/Put", put("a", 7), ann_), GrpcCode::kPermissionDenied);
  pb::LeaseRevokeRequest revoke;
  revoke.set_id(7);
  EXPECT_EQ(code_of("Lease/LeaseRevoke", revoke, ann_), GrpcCode::kPermissionDenied);
  EXPECT_EQ(code_of("Lease/LeaseRevoke", revoke, root_), GrpcCode::kOk);
}

TEST_F(EtcdAccounts, NoOtherWayLeadsToTheKeys) {
  enable();
  EXPECT_EQ(code_of("/plumbline.Member/Execute", put("a"), root_), GrpcCode::kUnauthenticated);
  pb::AlarmRequest alarm;
  EXPECT_EQ(code_of("Maintenance/Alarm", alarm, ann_), GrpcCode::kOk);
  alarm.set_action(pb::AlarmRequest::ACTIVATE);
  alarm.set_alarm(pb::NOSPACE);
  EXPECT_EQ(code_of("Maintenance/Alarm", alarm, ann_), GrpcCode::kPermissionDenied);
  EXPECT_EQ(code_of("Maintenance/HashKV", pb::HashKVRequest(), ann_), GrpcCode::kPermissionDenied);
  // A put of dkv.v0 has the same fields.
  EXPECT_EQ(code_of("/dkv.v0.KVStore/Put", put("a"), {}), GrpcCode::kInvalidArgument);
  wire::ClientRequest frame = replica::test::put_request("z", "v");
  EXPECT_EQ(cluster_.ask(leader_, frame).result(), wire::ClientReply::INVALID);
  frame.set_token(ann_.front().second);
  EXPECT_EQ(cluster_.ask(leader_, frame).detail(), "etcdserver: permission denied");
  frame.mutable_transfer();
  EXPECT_EQ(cluster_.ask(leader_, frame).detail(), "etcdserver: permission denied");
  frame.mutable_get()->set_key("z");
  EXPECT_EQ(cluster_.ask(leader_, frame).detail(), "etcdserver: permission denied");
  frame.mutable_get()->set_key("a");
  EXPECT_EQ(cluster_.ask(leader_, frame).result(), wire::ClientReply::OK);
  EXPECT_EQ(cluster_.replica(leader_).state().revision(), Revision(1));
}

TEST_F(EtcdAccounts, ATokenIsValidOnEachMemberAndAfterRestarts) {
  enable();
  restart_all();
  for (const NodeId node : cluster_.nodes) {
    EXPECT_TRUE(call(node, "KV/Put", put("a"), ann_).status.ok());
    EXPECT_EQ(call(node, "KV/Put", put("z"), ann_).status.code, GrpcCode::kPermissionDenied);
    EXPECT_EQ(call(node, "KV/Put", put("a"), {}).status.message, "etcdserver: user name is empty");
  }
}

// Simulated clients are on other machines.
TEST_F(EtcdAccounts, APublicMemberServesOtherMachinesOnlyWithAccounts) {
  are_required_ = true;
  cluster_.simulation.kill(follower_);
  cluster_.simulation.start(follower_);
  wait(seconds(2));
  EXPECT_EQ(call(follower_, "KV/Range", range("a"), {}).status.message, Guard::kShutOut);
  const Bytes request =
      "POST /v3/kv/range HTTP/1.0\r\nContent-Length: 14\r\n\r\n{\"key\":\"YQ==\"}";
  EXPECT_NE(cluster_.send(follower_, request).find(Guard::kShutOut), Bytes::npos);
  EXPECT_EQ(cluster_.ask(follower_, replica::test::put_request("a", "v")).detail(),
            Guard::kShutOut);
  const NodeId is_public = std::exchange(follower_, leader_);
  enable();
  EXPECT_TRUE(call(is_public, "KV/Range", range("a"), ann_).status.ok());
  EXPECT_EQ(call(is_public, "Auth/AuthDisable", pb::AuthDisableRequest(), root_).status.code,
            GrpcCode::kFailedPrecondition);
}

TEST_F(EtcdAccounts, ATokenExpiresUnlessItIsUsed) {
  enable();
  for (int use = 0; use < 3; ++use) {
    EXPECT_EQ(code_of("KV/Range", range("a"), ann_), GrpcCode::kOk);
    wait(seconds(12));
  }
  EXPECT_EQ(code_of("KV/Range", range("a"), root_), GrpcCode::kUnauthenticated);
  wait(seconds(9));
  EXPECT_EQ(code_of("KV/Range", range("a"), ann_), GrpcCode::kUnauthenticated);
}

TEST_F(EtcdAccounts, ForgedTokensAndThoseOfAnOldPasswordAreRefused) {
  enable();
  const std::string& token = ann_.front().second;
  const std::string head = token.substr(0, token.find('.') + 1);
  const std::string claims = encode_base64(R"({"username":"root","revision":99,"exp":9999999999})");
  for (const std::string& forged :
       {head + claims + token.substr(token.rfind('.')), head + claims + ".", std::string("..")}) {
    EXPECT_EQ(code_of("KV/Range", range("a"), {{"token", forged}}), GrpcCode::kUnauthenticated);
  }
  pb::AuthUserChangePasswordRequest change;
  change.set_name("ann");
  change.set_password(Bytes("a\0b", 3));
  EXPECT_EQ(code_of("Auth/UserChangePassword", change, root_), GrpcCode::kInvalidArgument);
  change.set_password("new");
  EXPECT_EQ(code_of("Auth/UserChangePassword", change, root_), GrpcCode::kOk);
  EXPECT_EQ(code_of("KV/Range", range("a"), ann_), GrpcCode::kUnauthenticated);
  EXPECT_EQ(code_of("Auth/Authenticate", credentials("ann", Bytes("new\0x", 5)), {}),
            GrpcCode::kInvalidArgument);
  EXPECT_EQ(code_of("Auth/Authenticate", credentials("ann", "new"), {}), GrpcCode::kOk);
}

TEST_F(EtcdAccounts, ARevocationEndsOnlyTheWatchersThatNeededThePermission) {
  enable();
  std::vector<pb::WatchResponse> seen;
  cluster_.start_client([&](Yield& yield, World& world) {
    http2::Client client(world, cluster_.server(follower_).address);
    http2::ClientCall watch = client.begin(yield, "/etcdserverpb.Watch/Watch", {.metadata = ann_});
    for (const char* const key : {"a", "z", "b"}) {
      pb::WatchRequest request;
      request.mutable_create_request()->set_key(key);
      watch.write(yield, request.SerializeAsString());
    }
    while (const auto message = watch.read(yield))
      EXPECT_TRUE(seen.emplace_back().ParseFromString(*message));
  });
  wait(seconds(1));
  ASSERT_EQ(seen.size(), 3U);
  EXPECT_TRUE(seen[1].created() && seen[1].canceled());
  permit(pb::Permission::WRITE, "a", "b");
  wait(seconds(1));
  ASSERT_EQ(seen.size(), 4U);
  EXPECT_TRUE(seen[3].canceled());
  EXPECT_EQ(seen[3].watch_id(), seen[0].watch_id());
  EXPECT_EQ(seen[3].cancel_reason(), seen[1].cancel_reason());
  for (const char* const key : {"a", "b"})
    EXPECT_EQ(code_of("KV/Put", put(key), ann_), GrpcCode::kOk);
  wait(seconds(1));
  ASSERT_EQ(seen.size(), 5U);
  EXPECT_EQ(seen[4].watch_id(), seen[2].watch_id());
}

// R-etcd-23
TEST_F(EtcdAccounts, ARepeatedPutTakesEffectOnceAcrossMembersSnapshotsAndRestarts) {
  const std::uint64_t client = open_client({});
  EXPECT_EQ(revision_of_put(follower_, numbered({}, client, 1)), 2);
  EXPECT_EQ(revision_of_put(leader_, numbered({}, client, 2)), 3);
  restart_all();
  for (const NodeId node : cluster_.nodes)
    EXPECT_EQ(revision_of_put(node, numbered({}, client, 1)), 2);

  Metadata finished = numbered({}, client, 3);
  finished.emplace_back("client-first-unfinished", "3");
  const std::int64_t last = revision_of_put(follower_, finished);
  EXPECT_EQ(code_of("KV/Put", put("a"), numbered({}, client, 2)), GrpcCode::kAborted);
  EXPECT_EQ(code_of("KV/Put", put("a"), numbered({}, client + 1, 1)), GrpcCode::kAborted);
  EXPECT_EQ(code_of("KV/Put", put("a"), numbered({}, client, 0)), GrpcCode::kInvalidArgument);
  EXPECT_EQ(revision_of_put(follower_, {}), last + 1);
}

// R-etcd-23
TEST_F(EtcdAccounts, AKeptAnswerIsNotGivenToAnotherUser) {
  enable();
  const std::uint64_t client = open_client(root_);
  EXPECT_EQ(revision_of_put(follower_, numbered(root_, client, 1)), 2);
  EXPECT_EQ(code_of("KV/Put", put("a"), numbered(ann_, client, 1)), GrpcCode::kAborted);
  EXPECT_EQ(revision_of_put(leader_, numbered(root_, client, 1)), 2);
}

}  // namespace
}  // namespace plumbline::etcd
