// dkv.v0 by gRPC and as JSON, on three simulated nodes.
#include "nodes/etcd/dkv/dkv.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/http1/client.h"
#include "network/http2/client.h"
#include "nodes/etcd/node.h"
#include "tests/nodes/etcd/elect.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd {
namespace {

namespace v0 = dkv::v0;

class DkvService : public ::testing::Test {
 protected:
  // The status and the body.
  std::string rest(NodeId server, const std::string& line, const Bytes& body = "") {
    const Bytes answer =
        cluster_.send(server, line + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " +
                                  std::to_string(body.size()) + "\r\n\r\n" + body);
    return answer.substr(9, 4) + answer.substr(answer.find("\r\n\r\n") + 4);
  }
  template <class Reply, class Request>
  http2::GrpcStatus call(NodeId server, const std::string& method, const Request& request,
                         Reply& reply) {
    http2::Reply result;
    cluster_.run_client([&, address = cluster_.server(server).address](Yield& yield, World& world) {
      http2::Client client(world, address);
      result = client.call(yield, "/dkv.v0." + method, request.SerializeAsString(), {});
    });
    EXPECT_TRUE(reply.ParseFromString(result.message));
    return result.status;
  }

  replica::test::Cluster cluster_{
      {.make = [](World& world, std::vector<replica::ReplicaOptions> groups) {
        return std::make_unique<Node>(world, std::move(groups.front()),
                                      Options{.engine = std::nullopt});
      }}};
  NodeId leader_ = test::elect(cluster_);
};

// R-raft-11, R-raft-13
TEST_F(DkvService, StoresAKeyThatEachMemberReturns) {
  EXPECT_EQ(rest(leader_, "POST /v0/kv", R"({"key":"aGVsbG8=","value":"d29ybGQ="})"),
            R"(200 {"message":"success"})");
  v0::GetRequest request;
  request.set_key("hello");
  for (const NodeId node : cluster_.nodes) {
    EXPECT_EQ(rest(node, "GET /v0/kv/key/aGVsbG8="),
              R"(200 {"key":"aGVsbG8=","value":"d29ybGQ="})");
    v0::GetReply reply;
    EXPECT_TRUE(call(node, "KVStore/Get", request, reply).ok());
    EXPECT_EQ(reply.value(), "world");
  }
}

// R-raft-8, R-raft-12, R-raft-15
TEST_F(DkvService, AnswersTheSameByGrpc) {
  v0::PutRequest put;
  put.set_key("\xff\x01");
  put.set_value("v");
  v0::PutReply stored;
  EXPECT_TRUE(call(cluster_.followers().front(), "KVStore/Put", put, stored).ok());
  EXPECT_EQ(stored.message(), "success");
  EXPECT_EQ(rest(leader_, "GET /v0/kv/key/_wE="), R"(200 {"key":"/wE=","value":"dg=="})");
  EXPECT_EQ(rest(leader_, "GET /v0/kv/key/%2FwE="), R"(200 {"key":"/wE=","value":"dg=="})");
}

// R-raft-14
TEST_F(DkvService, NamesTheLeader) {
  const auto address_of = [&](NodeId node) { return text_of(cluster_.server(node).address); };
  for (const NodeId node : cluster_.nodes) {
    v0::StatusReply reply;
    EXPECT_TRUE(call(node, "ClusterService/Status", v0::StatusRequest(), reply).ok());
    EXPECT_EQ(reply.node_id(), "n" + std::to_string(node.value));
    EXPECT_EQ(reply.cluster().leader().id(), "n" + std::to_string(leader_.value));
    EXPECT_EQ(reply.cluster().leader().addr(), address_of(leader_));
    ASSERT_EQ(reply.cluster().followers_size(), 2);
    for (const NodeId follower : cluster_.followers()) {
      EXPECT_NE(rest(node, "GET /v0/cluster/status")
                    .find("\"n" + std::to_string(follower.value) + "\":{\"addr\":\"" +
                          address_of(follower) + "\""),
                std::string::npos);
    }
  }
}

// R-raft-23
TEST_F(DkvService, RefusesBadRequests) {
  const LogIndex last = cluster_.last_index(leader_);
  const auto status_of = [&](const std::string& line, const Bytes& body = "") {
    return rest(leader_, line, body).substr(0, 3);
  };
  for (const char* const body :
       {"", "{", "[]", R"({"key":7})", R"({"key":"?"})", R"({"value":""})", "{\"key\":\"\xff\"}"}) {
    EXPECT_EQ(status_of("POST /v0/kv", body), "400") << body;
  }
  EXPECT_EQ(status_of("GET /v0/kv/key/a"), "400");
  EXPECT_EQ(rest(leader_, "GET /v0/kv/key/aaaa"),
            R"(404 {"code":5,"details":[],"message":"key not found"})");
  EXPECT_EQ(status_of("GET /v0/kv"), "405");
  EXPECT_EQ(status_of("GET /v1/kv"), "404");
  const Bytes long_value = R"({"key":"aaaa","value":")" + Bytes(2 << 20, 'a') + "\"}";
  EXPECT_EQ(status_of("POST /v0/kv", long_value), "413");
  const Bytes from_page =
      "POST /v0/kv HTTP/1.1\r\nHost: localhost\r\nOrigin: https://other.example\r\nConnection: "
      "close\r\n"
      "Content-Length: 14\r\n\r\n{\"key\":\"aaaa\"}";
  EXPECT_EQ(cluster_.send(leader_, from_page).substr(0, 12), "HTTP/1.1 403");
  EXPECT_EQ(cluster_.send(leader_, "HELO mail\r\n\r\n").substr(0, 12), "HTTP/1.1 400");
  EXPECT_EQ(cluster_.last_index(leader_), last) << "nothing was logged";
}

TEST_F(DkvService, AnIdleWatchOfTheGatewayHasHeartbeatsOnlyForAProxy) {
  for (const bool has_proxy : {true, false}) {
    cluster_.run_client([&, address = cluster_.server(leader_).address](Yield& yield,
                                                                        World& world) {
      http1::Request watch{
          .method = "POST", .path = "/v3/watch", .body = R"({"create_request":{"key":"aaaa"}})"};
      if (has_proxy) watch.headers = {{"via", "1.1 proxy"}};
      http1::Client client(world, address);
      const Instant end = world.clock.now() + seconds(25);
      ASSERT_EQ(client.begin(yield, watch, end).status, 200);
      Bytes body;
      for (Bytes piece; !(piece = client.read_decoded(yield, end)).empty();) body += piece;
      EXPECT_TRUE(body.ends_with(has_proxy ? "}}\n " : "}}\n")) << body;
    });
  }
}

}  // namespace
}  // namespace plumbline::etcd
