// The JSON gateway, health and metrics.
#include "nodes/etcd/gateway/gateway.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/health.pb.h"
#include "nodes/base/base64.h"
#include "nodes/etcd/gateway/from_json.h"
#include "nodes/etcd/gateway/json_stream.h"
#include "nodes/etcd/gateway/routes.h"
#include "nodes/etcd/gateway/to_json.h"
#include "nodes/etcd/locks/services.h"
#include "tests/nodes/etcd/http_fixture.h"

namespace plumbline::etcd {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;
using Gateway = test::HttpFixture;
using Monitoring = test::HttpFixture;

std::string repeated(const std::string& text, std::size_t times) {
  std::string all;
  for (std::size_t i = 0; i < times; ++i) all += text;
  return all;
}

// The request as the gateway would write it, or why it is refused.
std::string converted(const std::string& message, const std::string& body) {
  const gateway::Type& type = gateway::type_named("etcdserverpb." + message);
  const auto requests = gateway::messages_from_json(type, body);
  if (!requests) return requests.error().detail;
  Bytes json;
  for (const Bytes& request : *requests) EXPECT_TRUE(gateway::append_json(json, type, request));
  return json;
}

TEST(GatewayJson, IsTheSameInPieces) {
  const std::string json = R"({"header":{"revision":"2"},"kvs":[)" +
                           repeated(R"({"key":"YQ=="},)", 3'000) + R"({"value":")" +
                           repeated("YWJj", 30'000) + R"(YQ==","lease":"1"}],"count":"3"})";
  const gateway::Type& type = gateway::type_named("etcdserverpb.RangeResponse");
  const Bytes message = gateway::messages_from_json(type, json)->front();
  Bytes pieces;
  for (gateway::JsonWriter writer(type, message); !writer.is_done();) {
    Bytes piece;
    ASSERT_TRUE(writer.append(piece, 16 << 10));
    EXPECT_LT(piece.size(), 40'000U);
    pieces += piece;
  }
  EXPECT_EQ(pieces, json);
}

TEST(GatewayJson, IsTheSameWhereverTheMessageIsCut) {
  const std::string json =
      R"({"header":{"revision":"300"},"succeeded":true,"responses":[{"response_range":{)"
      R"("header":{},"kvs":[{"key":"YQ==","value":"YWJjZGVmZ2g="},{"lease":"-1"}],"more":true}},)"
      R"({"response_txn":{"responses":[{"response_put":{}}]}}]})";
  const gateway::Type& type = gateway::type_named("etcdserverpb.TxnResponse");
  const Bytes message = gateway::messages_from_json(type, json)->front();
  for (std::size_t step = 1; step <= message.size(); ++step) {
    gateway::JsonStream stream(type, message.size());
    Bytes converted;
    for (std::size_t at = 0; at < message.size(); at += step) {
      EXPECT_FALSE(stream.is_done());
      ASSERT_TRUE(stream.append(converted, BytesView(message).substr(at, step)));
    }
    EXPECT_TRUE(stream.is_done());
    EXPECT_EQ(converted, json);
  }
  Bytes ignored;
  EXPECT_FALSE(gateway::JsonStream(type, message.size() - 1).append(ignored, message));
}

TEST(GatewayJson, AcceptsEachFormOfAValue) {
  EXPECT_EQ(converted("RangeRequest", R"({"rangeEnd":"YW\nJj","limit":-7,"revision":"9","key":null,
                       "sort_order":2,"sort_target":"MOD","x":{"key":[{}]},"keys_only":false})"),
            R"({"range_end":"YWJj","limit":"-7","revision":"9","sort_order":"DESCEND",)"
            R"("sort_target":"MOD"})");
  EXPECT_EQ(converted("Compare", R"({"version":0})"), R"({"version":"0"})");
  EXPECT_EQ(converted("MemberUpdateRequest", R"({"ID":18446744073709551615,"peerURLs":["\"}"]})"),
            R"({"ID":"18446744073709551615","peerURLs":["\"}"]})");
  EXPECT_EQ(converted("WatchRequest", R"( {"progress_request":{}} {} )"),
            R"({"progress_request":{}}{})");
}

TEST(GatewayJson, NamesTheFieldThatIsWrong) {
  for (const char* const value : {"7", "\"hello\"", "\"my k\"", "[\"YQ==\"]", "{}", "true"}) {
    EXPECT_THAT(converted("PutRequest", std::string("{\"key\":") + value + "}"),
                StartsWith("the field \"key\" must be Base64"));
  }
  for (const char* const value : {"1.5", "\"x\"", "\"\"", "9223372036854775808"}) {
    EXPECT_EQ(converted("PutRequest", std::string("{\"lease\":") + value + "}"),
              "the field \"lease\" must be an integer of 64 bits");
  }
  for (const char* const value : {"{}", "[[]]", "[1]"}) {
    EXPECT_EQ(converted("TxnRequest", std::string("{\"success\":") + value + "}"),
              "the field \"success\" must be a list, with each element an object");
  }
  EXPECT_EQ(converted("RangeRequest", R"({"sort_order":"UP"})"),
            "the field \"sort_order\" must be one of NONE, ASCEND, DESCEND");
}

TEST(GatewayJson, LimitsDepthAndRequests) {
  const auto nested = [](std::size_t levels) {
    return repeated("{\"x\":", levels) + "0" + repeated("}", levels);
  };
  EXPECT_EQ(converted("PutRequest", nested(gateway::kDepthMax)), "{}");
  EXPECT_THAT(converted("PutRequest", nested(gateway::kDepthMax + 1)), HasSubstr("128 levels"));
  const std::string most = repeated("{}", gateway::kRequestsMax);
  EXPECT_EQ(converted("WatchRequest", most), most);
  EXPECT_THAT(converted("WatchRequest", most + "{}"), HasSubstr("more than 1000 requests"));
}

// R-etcd-10
TEST_F(Gateway, ServesKeysAtEachMember) {
  EXPECT_EQ(post("kv/put", R"({"key":"YQ==","value":"/wA="})"),
            R"(200 {"header":{"revision":"2"}})");
  for (const NodeId node : cluster_.nodes) {
    EXPECT_EQ(wait_for(begin(node, v3("kv/range", R"({"key":"YQ=="})"))),
              R"(200 {"header":{"revision":"2"},"kvs":[{"key":"YQ==","create_revision":"2",)"
              R"("mod_revision":"2","version":"1","value":"/wA="}],"count":"1"})");
  }
  const Bytes value = encode_base64(Bytes(1 << 20, 'v'));
  EXPECT_THAT(post("kv/put", R"({"key":"YQ==","value":")" + value + "\"}"), StartsWith("200"));
  EXPECT_NE(post("kv/range", R"({"key":"YQ=="})").find(value), Bytes::npos);
}

TEST_F(Gateway, RefusedRequestsAreNotLogged) {
  const LogIndex last = cluster_.last_index(leader_);
  for (const Bytes& body : {Bytes(), Bytes("{"), Bytes("[]"), Bytes("{\"key\":\"\xff\"}"),
                            "{\"x\":" + Bytes(1 << 20, '[')}) {
    EXPECT_THAT(post("kv/put", body), StartsWith("400 {\"error\":")) << body.substr(0, 20);
  }
  EXPECT_THAT(post("kv/put", Bytes((2 << 20) + 1, ' ')), StartsWith("413"));
  EXPECT_THAT(post("kv/other", "{}"), StartsWith("404"));
  EXPECT_THAT(get(leader_, "/v3/kv/put"), StartsWith("405"));
  http1::Request from_page = v3("kv/put", R"({"key":"YQ=="})");
  from_page.headers = {{"origin", "https://other.example"}};
  EXPECT_THAT(wait_for(begin(leader_, from_page)), StartsWith("403"));
  EXPECT_EQ(cluster_.last_index(leader_), last);
}

TEST_F(Gateway, WatchersThatLeaveAreFreed) {
  std::vector<Text> streams;
  for (int i = 0; i < 20; ++i) {  // more than one connection in memory carries
    const http1::Request two = v3("watch", repeated(R"({"create_request":{"key":"YQ=="}})", 2));
    streams.push_back(listen(follower_, two, seconds(3)));
  }
  pass(seconds(1));
  EXPECT_EQ(metric(follower_, "etcd_debugging_mvcc_watcher_total"), "40");
  post("kv/put", R"({"key":"YQ=="})");
  pass(seconds(3));
  for (const Text& stream : streams) {
    EXPECT_THAT(test::without_ids(*stream),
                HasSubstr(R"({"result":{"header":{"revision":"2"},"watch_id":"1","events":[{"kv":)"
                          R"({"key":"YQ==","create_revision":"2","mod_revision":"2","version":"1"})"
                          "}]}}\n"));
  }
  EXPECT_EQ(metric(follower_, "etcd_debugging_mvcc_events_total"), "40");
  EXPECT_EQ(metric(follower_, "etcd_debugging_mvcc_watch_stream_total"), "0");
  EXPECT_EQ(metric(follower_, "plumbline_client_connections"), "1");
}

TEST_F(Gateway, AStreamEndsWithItsError) {
  http1::Request watch = v3("watch", R"({"create_request":{"key":"YQ=="}})");
  watch.headers = {{"grpc-metadata-hasleader", "true"}};
  const Text answer = begin(follower_, watch);
  pass(seconds(1));
  cluster_.isolate(follower_);
  const std::string error =
      R"({"error":{"grpc_code":14,"http_code":503,)"
      R"("message":"etcdserver: no leader","http_status":"Service Unavailable"}})"
      "\n";
  EXPECT_EQ(wait_for(answer),
            R"(200 {"result":{"header":{"revision":"1"},"created":true}})" + ("\n" + error));
  EXPECT_EQ(wait_for(begin(follower_, watch)), "503 " + error);
}

// Each method of the store refuses its call, and names the caller's token.
class TokenNode final : public replica::Replica {
 public:
  TokenNode(World& world, replica::ReplicaOptions options)
      : Replica(world, with_http(std::move(options), this)),
        grpc_(world),
        own_(world, grpc_),
        http_(world) {
    gateway::add_routes(world, http_, own_);
    locks::add_services(world, grpc_, own_);
    for (const auto& [path, route] : gateway::routes()) {
      if (route.method.starts_with("/v3") || path.starts_with("kv/lease/")) continue;
      grpc_.add(route.method, [](Yield&, const http2::ServerCall& call) {
        const std::string* const token = http2::find(call.metadata(), "token");
        return http2::GrpcStatus{http2::GrpcCode::kUnauthenticated, token ? *token : "none"};
      });
    }
  }

 private:
  static replica::ReplicaOptions with_http(replica::ReplicaOptions options, TokenNode* node) {
    options.serve_http = [node](auto... client) { node->http_.serve(std::move(client)...); };
    return options;
  }

  http2::Server grpc_;
  http2::LocalClient own_;
  http1::Server http_;
};

// R-etcd-10
TEST(GatewayRoutes, EachReachesTheStoreWithTheTokenOfItsClient) {
  replica::test::Cluster cluster(
      {.nodes = 1, .make = [](World& world, std::vector<replica::ReplicaOptions> groups) {
         return std::make_unique<TokenNode>(world, std::move(groups.front()));
       }});
  const Address address = cluster.server(cluster.elect()).address;
  cluster.run_client([&](Yield& yield, World& world) {
    http1::Client client(world, address);
    for (const auto& [path, route] : gateway::routes()) {
      const http1::Reply reply = client.call(yield,
                                             {.method = "POST",
                                              .path = "/v3beta/" + path,
                                              .headers = {{"authorization", "secret"}},
                                              .body = R"({"leader":{}})"},
                                             world.clock.now() + seconds(1));
      EXPECT_EQ(reply.status, 401) << path;
      EXPECT_THAT(reply.body, HasSubstr(R"("message":"secret")")) << path;
    }
  });
}

TEST_F(Monitoring, AMemberWithoutALeaderLivesButIsNotReady) {
  EXPECT_EQ(get(follower_, "/health"), R"(200 {"health":"true"})");
  EXPECT_EQ(get(follower_, "/readyz"), "200 ok\n");
  EXPECT_EQ(get(follower_, "/livez", "verbose"), "200 [+]serializable_read ok\nok\n");
  cluster_.isolate(follower_);
  EXPECT_EQ(get(follower_, "/health"), "503 {\"health\":\"false\"}\n");
  EXPECT_EQ(get(follower_, "/health", "serializable=true"), R"(200 {"health":"true"})");
  EXPECT_EQ(get(follower_, "/livez"), "200 ok\n");
  EXPECT_EQ(get(follower_, "/readyz", "exclude=non_learner"),
            "503 [+]data_corruption ok\n[+]serializable_read ok\n"
            "[-]linearizable_read failed: etcdserver: no leader\n");
  EXPECT_EQ(get(follower_, "/readyz", "exclude=linearizable_read"), "200 ok\n");
  EXPECT_THAT(get(follower_, "/readyz/linearizable_read"), StartsWith("503"));
  EXPECT_EQ(metric(follower_, "etcd_server_has_leader"), "0");
}

TEST_F(Monitoring, GrpcHealthKnowsOnlyTheWholeServer) {
  cluster_.run_client([address = cluster_.server(leader_).address](Yield& yield, World& world) {
    http2::Client client(world, address);
    grpc::health::v1::HealthCheckRequest other;
    other.set_service("other");
    EXPECT_EQ(client.call(yield, "/grpc.health.v1.Health/Check", "").message, "\x08\x01");
    EXPECT_EQ(
        client.call(yield, "/grpc.health.v1.Health/Check", other.SerializeAsString()).status.code,
        http2::GrpcCode::kNotFound);
    http2::ClientCall watch = client.begin(yield, "/grpc.health.v1.Health/Watch");
    watch.write(yield, other.SerializeAsString());
    EXPECT_EQ(watch.read(yield), "\x08\x03");
    EXPECT_FALSE(watch.over());
  });
}

TEST_F(Monitoring, MetricsCountCallsAndLeaders) {
  post("kv/put", R"({"key":"YQ=="})");
  post("kv/put", "{}");
  const std::string put = R"(grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary")";
  EXPECT_EQ(metric(leader_, "grpc_server_started_total{" + put + "}"), "2");
  EXPECT_EQ(metric(leader_, "grpc_server_handled_total{grpc_code=\"OK\"," + put + "}"), "1");
  EXPECT_EQ(metric(leader_, "grpc_server_handling_seconds_bucket{" + put + ",le=\"0.000125\"}"),
            "1");
  EXPECT_EQ(metric(leader_, "grpc_server_handling_seconds_bucket{" + put + ",le=\"8.192\"}"), "2");
  EXPECT_EQ(metric(leader_, "etcd_debugging_mvcc_current_revision"), "2");
  EXPECT_EQ(metric(leader_, "etcd_server_is_leader"), "1");
  EXPECT_EQ(metric(follower_, "etcd_server_leader_changes_seen_total"), "1");
  cluster_.isolate(leader_);
  EXPECT_THAT(post("kv/put", R"({"key":"YQ=="})"), StartsWith("503"));
  EXPECT_EQ(metric(leader_, "etcd_server_proposals_failed_total"), "1");
  EXPECT_EQ(metric(follower_, "etcd_server_leader_changes_seen_total"), "2");
}

}  // namespace
}  // namespace plumbline::etcd
