// The paths below /v1/kv, on three simulated nodes.
#include <gtest/gtest.h>

#include <string>

#include "tests/nodes/controller/http.h"

namespace plumbline::controller {
namespace {

class ControllerRoutes : public ::testing::Test {
 protected:
  ControllerRoutes() {
    leader_ = cluster_.elect();
    cluster_.simulation.run_for(seconds(1));  // the leader publishes its address
  }

  std::string ask(const std::string& line, const Bytes& body = "") {
    return ask(leader_, line, body);
  }
  std::string ask(NodeId server, const std::string& line, const Bytes& body = "") {
    return test::shorten(cluster_.send(server, test::encode_request(line, body)));
  }
  // Without the time of the last write, which must be there.
  std::string read(const std::string& path) {
    std::string answer = ask("GET " + path);
    for (std::size_t at; (at = answer.find(",\"updatedAt\":")) != std::string::npos;) {
      EXPECT_GT(std::stoll(answer.substr(at + 13)), 0);
      answer.erase(at, answer.find('}', at) - at);
    }
    return answer;
  }

  replica::test::Cluster cluster_{{.make = test::make_node}};
  NodeId leader_;
};

// R-plum-1, R-plum-7, R-plum-9, R-plum-10, R-plum-11, R-plum-12, R-plum-13, R-plum-15, R-plum-16
TEST_F(ControllerRoutes, KeepTypedValuesInNamespaces) {
  EXPECT_EQ(ask("GET /v1/kv"), R"(200 {"namespaces":[]})");
  EXPECT_EQ(ask("PUT /v1/kv/app/counter", R"({"value": "100", "type": "int"})"),
            R"(200 {"namespace":"app","key":"counter","value":"100","type":"int"})");
  EXPECT_EQ(read("/v1/kv/app/counter"),
            R"(200 {"namespace":"app","key":"counter","value":"100","type":"int"})");
  EXPECT_EQ(ask("POST /v1/kv/app/batch", R"({"items": [{"key": "task.b", "value": "AP8=", "type":
            "bytes"}, {"key": "task.a", "value": "x"}]})"),
            R"(200 {"namespace":"app","count":2})");
  const std::string tasks = R"({"namespace":"app","key":"task.a","value":"x","type":"string"},)"
                            R"({"namespace":"app","key":"task.b","value":"AP8=","type":"bytes"}])";
  EXPECT_EQ(read("/v1/kv/app?prefix=task."), "200 [" + tasks);
  EXPECT_EQ(read("/v1/kv/app"),
            R"(200 [{"namespace":"app","key":"counter","value":"100","type":"int"},)" + tasks);
  EXPECT_EQ(ask("GET /v1/kv/app/keys"),
            R"(200 {"namespace":"app","keys":["counter","task.a","task.b"]})");
  EXPECT_EQ(ask("PUT /v1/kv/ap/k", R"({"value": ""})").substr(0, 3), "200");
  EXPECT_EQ(ask("GET /v1/kv"), R"(200 {"namespaces":["ap","app"]})");
  EXPECT_EQ(ask("DELETE /v1/kv/ap/k"), "204 ");
  EXPECT_EQ(ask("DELETE /v1/kv/ap/k"), "204 ");
  EXPECT_EQ(ask("GET /v1/kv/ap/k").substr(0, 3), "404");
  EXPECT_EQ(ask("GET /v1/kv/ap"), "200 []");
  EXPECT_EQ(ask("GET /v1/kv/ap/keys"), R"(200 {"namespace":"ap","keys":[]})");
  EXPECT_EQ(ask("GET /v1/kv"), R"(200 {"namespaces":["app"]})");
}

// R-plum-2, R-plum-12, R-plum-18
TEST_F(ControllerRoutes, ReachEachKeyAndCompareItsBytes) {
  const auto put = [&](const std::string& path) {
    EXPECT_EQ(ask("PUT /v1/kv/" + path, R"({"value": "v"})").substr(0, 3), "200") << path;
  };
  for (const char* const key :
       {"keys", "batch", "a/b", "a%2Fc", "%3F", "%25", "_", "%C3%A4", "A", "%20"})
    put("a%2Fb/" + std::string(key));
  EXPECT_EQ(
      ask("GET /v1/kv/a%2Fb/keys"),
      R"(200 {"namespace":"a/b","keys":[" ","%","?","A","_","a/b","a/c","batch","keys","ä"]})");
  EXPECT_EQ(read("/v1/kv/a%2Fb?key=keys"),
            R"(200 {"namespace":"a/b","key":"keys","value":"v","type":"string"})");
  for (const char* const prefix : {"%25", "_", "A", "%C3"}) {
    EXPECT_NE(read("/v1/kv/a%2Fb?prefix=" + std::string(prefix)).find("\"v\""), std::string::npos);
    EXPECT_EQ(read("/v1/kv/a%2Fb?prefix=" + std::string(prefix)).find("},{"), std::string::npos);
  }
  EXPECT_EQ(ask("DELETE /v1/kv/a%2Fb/a/b"), "204 ");
  EXPECT_EQ(ask("GET /v1/kv/a%2Fb/a%2Fb").substr(0, 3), "404");
}

// R-plum-5, R-plum-14, R-plum-17, R-plum-19
TEST_F(ControllerRoutes, RefuseBadRequestsAndChangeNothing) {
  const LogIndex last = cluster_.last_index(leader_);
  const auto expect = [&](const std::string& status, const std::string& line,
                          const Bytes& body = "") {
    const std::string answer = ask(line, body);
    EXPECT_EQ(answer.substr(0, 3), status) << line << " " << body.substr(0, 99);
    EXPECT_GT(answer.size(), 10U) << "a reason";
  };
  for (const char* const body :
       {"", "{", "[]", "{}", R"({"value":7})", R"({"value":"1","type":"number"})",
        R"({"value":"1","type":7})", R"({"value":"1.5","type":"int"})",
        R"({"value":"9223372036854775808","type":"int"})", R"({"value":"1e","type":"double"})",
        R"({"value":"yes","type":"bool"})", R"({"value":"AP8","type":"bytes"})",
        "{\"value\":\"\xff\"}"}) {
    expect("400", "PUT /v1/kv/a/k", body);
  }
  for (const char* const body :
       {"{}", R"({"items":[]})", R"({"items":[{"key":"a","value":"1"},{"key":"","value":"1"}]})",
        R"({"items":[{"key":"a","value":"1"},{"key":"b","value":"x","type":"int"}]})"}) {
    expect("400", "POST /v1/kv/a/batch", body);
  }
  const Bytes good = R"({"value":"1"})";
  expect("400", "PUT /v1/kv/a/", good);
  expect("400", "PUT /v1/kv//k", good);
  expect("400", "PUT /v1/kv/a/%FF", good);
  expect("400", "PUT /v1/kv/a/%00", good);
  expect("400", "PUT /v1/kv/a/%2", good);
  expect("405", "POST /v1/kv/a/k", good);
  expect("405", "PUT /v1/kv/a", good);
  expect("404", "GET /v2/kv");
  expect("413", "PUT /v1/kv/a/" + std::string(4097, 'k'), good);
  expect("413", "PUT /v1/kv/a/k", R"({"value":")" + Bytes((1 << 20) + 1, 'v') + "\"}");
  EXPECT_EQ(cluster_.last_index(leader_), last) << "nothing was logged";
  EXPECT_EQ(ask("PUT /v1/kv/a/k", R"({"value":")" + Bytes(1 << 20, 'v') + "\"}").substr(0, 3),
            "200");
}

TEST_F(ControllerRoutes, AreClosedToPagesOfOtherWebsites) {
  const auto ask_from = [&](const std::string& line, const std::string& origin) {
    return cluster_.send(leader_,
                         line + " HTTP/1.1\r\nHost: localhost\r\nOrigin: " + origin + "\r\n\r\n");
  };
  EXPECT_EQ(ask_from("GET /v1/kv", "http://example.com").substr(9, 3), "403");
  EXPECT_EQ(ask_from("GET /v1/kv", "null").substr(9, 3), "403");
  const std::string local = "http://localhost:5173";
  EXPECT_NE(ask_from("GET /v1/kv", local).find("access-control-allow-origin: " + local),
            std::string::npos);
  EXPECT_EQ(ask_from("OPTIONS /v1/kv/a/b", local).substr(9, 3), "204");
}

TEST_F(ControllerRoutes, AreServedByEachMember) {
  const NodeId follower = cluster_.followers().front();
  EXPECT_EQ(ask("PUT /v1/kv/a/k", R"({"value":"1"})").substr(0, 3), "200");
  EXPECT_EQ(ask(follower, "GET /v1/kv/a/keys"), R"(200 {"namespace":"a","keys":["k"]})");
  EXPECT_EQ(ask(follower, "DELETE /v1/kv/a/k"), "204 ");
  EXPECT_EQ(ask("GET /v1/kv/a"), "200 []");
}

}  // namespace
}  // namespace plumbline::controller
