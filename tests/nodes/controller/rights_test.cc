// Tokens (R-plum-64) and origins.
#include "nodes/service/access/rights.h"

#include "network/http2/client.h"
#include "nodes/base/base64.h"
#include "nodes/controller/origin.h"
#include "tests/nodes/controller/served_store.h"

namespace plumbline::controller::test {
namespace {

constexpr const char* kAdminSecret = "secret-of-the-admin";
constexpr const char* kAppSecret = "secret-of-the-app";

class ControllerRights : public ServedStore {
 protected:
  ControllerRights() {
    start({.admin_token = kAdminSecret});
    for (const char* const path : {"app/k", "job-1/k", "app%2Fx/hidden"}) put(path, "1");
    EXPECT_EQ(grant("app", kAppSecret), 204);
    token_ = kAppSecret;
  }
  int grant(const std::string& name, const std::string& secret) {
    return status("PUT /v1/tokens/" + name, json{{"secret", secret}, {"rights", rights_}}.dump());
  }

  const json rights_ = json::parse(R"([{"namespace": "app", "read": true, "write": true},
      {"prefix": "job-", "read": true, "write": false},
      {"namespace": "inbox", "read": false, "write": true}])");
};

TEST_F(ControllerRights, HoldPerNamespaceAlsoAfterARestart) {
  restart_all();
  put("%61pp/k", "2");
  put("inbox/k", "2");
  EXPECT_EQ(value("job-1/k"), "1");
  for (const char* const line :
       {"GET /v1/kv/app%2Fx/hidden", "GET /v1/kv/app%2Fx/absent", "GET /v1/kv/app%2Fx",
        "GET /v1/kv/inbox/keys", "GET /v1/history/inbox/k", "GET /v1/stats/inbox", "GET /v1/stream",
        "GET /v1/stream?namespace=job", "DELETE /v1/kv/job-1/k", "POST /v1/increment/inbox/n",
        "GET /v1/tokens", "DELETE /v1/tokens/app"}) {
    const http1::Reply reply = ask(line);
    EXPECT_EQ(reply.status, 403) << line;
    EXPECT_EQ(reply.body.find("hidden"), Bytes::npos);
  }
  EXPECT_EQ(get("/v1/kv")["namespaces"], json({"app", "job-1"}));
  EXPECT_EQ(get("/v1/stats").dump().find("inbox"), Bytes::npos);
  EXPECT_EQ(ask("GET /v1/kv").header("plum-revision"), "5");
  for (const char* const token : {"", "unknown"}) {
    token_ = token;
    EXPECT_EQ(value("app/k"), "401");
    EXPECT_EQ(status("POST /v1/sessions"), 401);
  }
}

TEST_F(ControllerRights, AreManagedByTheAdministrator) {
  token_ = kAdminSecret;
  EXPECT_EQ(grant("second", kAppSecret), 409);
  EXPECT_EQ(grant("second", kAdminSecret), 409);
  EXPECT_EQ(grant("second", "short"), 400);
  EXPECT_EQ(grant("app", "another-secret-of-the-app"), 204);
  EXPECT_EQ(get("/v1/tokens")["tokens"], json::array({{{"name", "app"}, {"rights", rights_}}}));
  token_ = kAppSecret;
  EXPECT_EQ(value("app/k"), "401");
}

TEST_F(ControllerRights, EndWithARevocationOnAnotherMember) {
  const auto stream = open("/v1/stream?namespace=app");
  const auto poll = open("/v1/kv/app/k?since=3");
  const NodeId lagging = std::exchange(server_, leader());
  cluster_->isolate(lagging);
  token_ = kAdminSecret;
  EXPECT_EQ(status("DELETE /v1/tokens/app"), 204);
  put("app/k", "later");
  cluster_->isolate(lagging, false);
  server_ = lagging;
  token_ = kAppSecret;
  EXPECT_EQ(status("DELETE /v1/kv/app/k"), 403) << "the log refuses what the member has admitted";
  pass(milliseconds(200));
  EXPECT_TRUE(stream->has_ended);
  EXPECT_EQ(stream->events(), Lines{"synced #3"});
  EXPECT_EQ(poll->status, 401);
}

TEST_F(ControllerRights, KeepASessionToItsToken) {
  token_ = kAdminSecret;
  const http1::Headers session = {
      {"Plum-Session", json::parse(ask("POST /v1/sessions").body).value("session", "") + ",1,1"}};
  EXPECT_EQ(status("POST /v1/increment/private/n", "", session), 200);
  token_ = kAppSecret;
  EXPECT_EQ(status("POST /v1/increment/app/n", "", session), 410);
}

TEST_F(ControllerRights, AlsoGuardForwardingAndFrames) {
  cluster_->run_client([&](Yield& yield, World& world) {
    http2::Client client(world, cluster_->server(leader()).address);
    for (const auto& metadata : {http2::Metadata{}, {{"authorization", "Bearer " + token_}}}) {
      const http2::Reply reply =
          client.call(yield, "/plumbline.Member/Execute", "", {.metadata = metadata});
      EXPECT_EQ(reply.status.code, http2::GrpcCode::kUnauthenticated);
    }
  });
  EXPECT_EQ(cluster_->ask(leader(), replica::test::put_request("k", "v")).result(),
            wire::ClientReply::INVALID);
}

TEST_F(ControllerRights, KeepMembersAndLeadershipToTheAdministrator) {
  const NodeId first = leader();
  for (const std::string token : {"", kAppSecret, kAdminSecret}) {
    std::vector<client::AdminOutcome> outcomes;
    bool has_status = false;
    const auto calls = [&](Yield& yield, World& world, client::Admin& admin) {
      const Instant deadline = world.clock.now() + seconds(10);
      has_status = admin.status(yield, cluster_->server(first), deadline).has_value();
      const client::MemberChange add{.replica = ReplicaId(9), .node = NodeId(9)};
      outcomes.push_back(admin.change_members(yield, {{add}}, deadline));
      outcomes.push_back(admin.transfer_leadership(yield, ReplicaId(server_.value), deadline));
    };
    client::Options options;
    options.token = token;
    cluster_->operate(calls, options);
    pass(seconds(1));
    const bool is_admin = token == kAdminSecret;
    EXPECT_TRUE(has_status);
    EXPECT_EQ(leader(), is_admin ? server_ : first);
    for (const client::AdminOutcome& outcome : outcomes) {
      EXPECT_EQ(outcome.fate, is_admin ? client::Fate::kOk : client::Fate::kFailed);
      EXPECT_EQ(outcome.detail.find("administrator's token") == Bytes::npos, is_admin);
    }
  }
}

TEST_F(ControllerRights, HoldOnAMemberThatIsStartedWithoutTheToken) {
  options_.admin_token.clear();
  simulation().kill(server_);
  simulation().start(server_);
  pass(seconds(1));
  EXPECT_EQ(status("DELETE /v1/kv/app/k"), 503);
  token_.clear();
  EXPECT_EQ(value("app/k"), "401");
}

TEST(AccessToken, AllowsARangeOnlyIfItsPermissionsLeaveNoGap) {
  const Bytes endless(1, '\0');
  const access::Token token{
      .permissions = {
          {{"c", "e"}, true, true}, {{"a", "c"}, true}, {{"e", ""}, true}, {{"x", endless}, true}}};
  for (const KeyRange& keys : {KeyRange{"a", "e"}, {"e", ""}, {"y", endless}}) {
    EXPECT_TRUE(token.allows(access::Right::kRead, keys)) << keys.key;
    EXPECT_FALSE(token.allows(access::Right::kWrite, keys)) << keys.key;
  }
  for (const KeyRange& keys : {KeyRange{"a", "f"}, {"ee", ""}, {"c", endless}}) {
    EXPECT_FALSE(token.allows(access::Right::kRead, keys)) << keys.key;
  }
  EXPECT_EQ(encode_base64(access::digest_of("abc")),
            "ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0=");
}

TEST(ControllerOrigins, AreLoopbackOrConfigured) {
  const Origins origins({"127.0.0.1", 8080}, {"https://Console.example/"});
  const auto passes = [&](const char* name, const char* text) {
    return !origins.check({.headers = {{name, text}}});
  };
  for (const char* const origin :
       {"https://console.example", "http://[::1]:1", "http://localhost"}) {
    EXPECT_TRUE(passes("origin", origin)) << origin;
  }
  for (const char* const origin : {"http://console.example", "http://127.0.0.1.example", "null"}) {
    EXPECT_FALSE(passes("origin", origin)) << origin;
  }
  for (const char* const host : {"LOCALHOST:8080", "[::1]", "console.example"})
    EXPECT_TRUE(passes("host", host)) << host;
  EXPECT_FALSE(passes("host", "localhost.example:8080"));
}

}  // namespace
}  // namespace plumbline::controller::test
