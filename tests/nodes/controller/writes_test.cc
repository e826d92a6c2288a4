// Types, conditions, sessions, expiry and refusals.
#include <algorithm>

#include "nodes/base/plain_json.h"
#include "nodes/service/lease/log_clock.h"
#include "nodes/world/memory_budget.h"
#include "tests/nodes/controller/served_store.h"

namespace plumbline::controller::test {
namespace {

class ControllerWrites : public ServedStore {
 protected:
  ControllerWrites() { start(); }
  const Bytes one_ = R"({"value":"1"})";
};

// R-plum-3, R-plum-6, R-plum-8, R-plum-20
TEST_F(ControllerWrites, ReplaceValueAndTypeAndNeverLowerTheTime) {
  put("a/k", "x");
  json expected = get("/v1/kv/a/k");
  EXPECT_EQ(expected["type"], "string");
  simulation().step_wall_clock(server_, seconds(-1000));
  for (const auto& [type, text] : http1::Headers{{"int", "-9223372036854775808"},
                                                 {"double", "0.30000000000000004"},
                                                 {"bool", "false"},
                                                 {"string", Bytes("\0\"\n", 3)},
                                                 {"bytes", "AP8="}}) {
    put("a/k", text, {{"type", type}});
    expected["type"] = type;
    expected["value"] = text;
    EXPECT_EQ(get("/v1/kv/a/k"), expected);
  }
  EXPECT_EQ(get("/v1/kv/a")[0], expected);
  EXPECT_EQ(get("/v1/kv/a?values=length")[0]["length"], 2);
  EXPECT_EQ(status("PUT /v1/kv/a/k", "\xef\xbb\xbf" + expected.dump() + "\r\n"), 200);
}

// R-plum-58
TEST_F(ControllerWrites, TakeEffectOnlyIfTheirConditionHolds) {
  const std::string line = "PUT /v1/kv/a/k";
  EXPECT_EQ(status(line, one_, {{"If-Match", "*"}}), 412);
  EXPECT_EQ(status(line, R"({"value":"1","expected":""})"), 412);
  EXPECT_EQ(ask(line, one_, {{"If-None-Match", "*"}}).header("etag"), "\"1\"");
  EXPECT_EQ(status(line, one_, {{"If-None-Match", "*"}}), 412);
  EXPECT_EQ(status(line, R"({"value":"2","expected":"1"})"), 200);
  EXPECT_EQ(status(line, R"({"value":"3","expected":"1"})"), 412);
  EXPECT_EQ(status("DELETE /v1/kv/a/k", "", {{"If-Match", "\"1\""}}), 412);
  put("a/other", "");
  put("b/other", "");
  const http1::Reply read = ask("GET /v1/kv/a/k");
  EXPECT_EQ(read.header("etag"), "\"2\"");
  EXPECT_EQ(read.header("plum-changed"), "3");
  EXPECT_EQ(read.header("plum-revision"), "4");
  EXPECT_EQ(status("DELETE /v1/kv/a/k", "", {{"If-Match", read.header("etag")}}), 204);
}

// R-plum-62
TEST_F(ControllerWrites, OfABatchFailTogether) {
  put("a/old", "1");
  const Bytes items = R"({"items":[{"key":"new","value":"2"},{"key":"old","delete":true,)";
  EXPECT_EQ(status("POST /v1/kv/a/batch", items + R"("ifRevision":7}]})"), 412);
  EXPECT_EQ(get("/v1/kv/a/keys")["keys"], json({"old"}));
  EXPECT_EQ(status("POST /v1/kv/a/batch", items + R"("ifRevision":1}]})"), 200);
  EXPECT_EQ(get("/v1/kv/a/keys")["keys"], json({"new"}));
}

// R-plum-59
TEST_F(ControllerWrites, IncrementOnlyIntsAndNeverOverflow) {
  const std::string line = "POST /v1/increment/a/n";
  EXPECT_EQ(ask(line).body, R"({"namespace":"a","key":"n","value":"1","type":"int"})");
  EXPECT_EQ(status(line, R"({"delta":9223372036854775807})"), 409);
  EXPECT_EQ(status(line, R"({"delta":9223372036854775808})"), 400);
  EXPECT_EQ(status(line, R"({"delta":-5})"), 200);
  EXPECT_EQ(value("a/n"), "-4");
  put("a/n", "1");
  EXPECT_EQ(status(line), 409);
}

TEST_F(ControllerWrites, OfASessionTakeEffectOnceOnAllMembersAndAfterRestarts) {
  const std::string session = json::parse(ask("POST /v1/sessions").body)["session"];
  const auto add = [&](const std::string& header) {
    return ask("POST /v1/increment/a/n", "", {{"Plum-Session", header}});
  };
  const http1::Reply first = add(session + ",1,1");
  EXPECT_EQ(add(session + ",2,1").status, 200);
  restart_all();
  for (const NodeId node : cluster_->nodes) {
    server_ = node;
    const http1::Reply again = add(session + ",1,1");
    EXPECT_EQ(again.body, first.body);
    EXPECT_EQ(again.headers, first.headers);
  }
  EXPECT_EQ(add(session + ",3,3").status, 200);
  EXPECT_EQ(add(session + ",1,1").status, 410);
  EXPECT_EQ(add(session.substr(0, session.find('-')) + "-0000000000000000,4,4").status, 410);
  EXPECT_EQ(add(session + ",4,5").status, 400);
  EXPECT_EQ(value("a/n"), "3");
}

// R-plum-55, R-plum-15
TEST_F(ControllerWrites, WithATtlAreSeenByNoRequestAfterIt) {
  const std::vector<std::function<bool()>> finds_key = {
      [&] { return value("a/k") != "404"; }, [&] { return !get("/v1/kv/a").empty(); },
      [&] { return !get("/v1/kv")["namespaces"].empty(); },
      [&] { return get("/v1/stats/a")["keys"] != 0; },
      [&] { return status("POST /v1/increment/a/k", "", {{"If-Match", "*"}}) == 200; }};
  for (const auto& finds : finds_key) {
    put("a/k", "1", {{"type", "int"}, {"ttlMs", 730}});
    const TrueTime written = simulation().now();
    simulation().step_wall_clock(leader(), seconds(3600));
    pass(milliseconds(600));
    EXPECT_TRUE(finds());
    simulation().run_until(written + milliseconds(730));
    EXPECT_FALSE(finds());
  }
}

// R-plum-55
TEST_F(ControllerWrites, ExpireWithoutAReaderUnlessAPutClearsTheTtl) {
  put("a/gone", "1", {{"ttl", 2}});
  put("a/kept", "1", {{"ttl", 1}});
  put("a/kept", "2");
  const LogIndex last = cluster_->last_index(leader());
  EXPECT_EQ(get("/v1/kv/a/gone?details=1")["ttlMs"], 2000);
  EXPECT_EQ(cluster_->last_index(leader()), last) << "a read before the deadline is not logged";
  const auto stream = open("/v1/stream");
  pass(seconds(3));
  EXPECT_EQ(stream->events(), (Lines{"synced #3", "gone deleted #4"}));
}

TEST_F(ControllerWrites, OfManyKeysExpireBeforeTheNextList) {
  put_many("a", 2100, {{"value", ""}, {"ttl", 1}});
  pass(seconds(1));
  EXPECT_EQ(get("/v1/kv/a").size(), 0U);
}

TEST_F(ControllerWrites, KeepTheRestOfTheirTtlThroughARestart) {
  put("a/k", "1", {{"ttl", 30}});
  pass(seconds(19));
  restart_all();
  pass(seconds(10));
  EXPECT_EQ(value("a/k"), "1");
  pass(seconds(6));
  EXPECT_EQ(value("a/k"), "404");
}

TEST_F(ControllerWrites, OfASessionAreRepeatedAtTheNextLeader) {
  const std::string session = json::parse(ask("POST /v1/sessions").body)["session"];
  put("a/n", "1", {{"type", "int"}});
  simulation().pause(leader());
  EXPECT_EQ(status("POST /v1/increment/a/n", "", {{"Plum-Session", session + ",1,1"}}), 200);
  EXPECT_EQ(value("a/n"), "2");
}

using ControllerReplay = ServedStore;

TEST_F(ControllerReplay, DoesNotCountAgainstTheTtlOfALock) {
  start({}, [](replica::ReplicaOptions& options) {
    options.apply_batch = 1;
    options.apply_pause = milliseconds(200);
  });
  put("a/lock", "held", {{"ttl", 4}});
  for (int i = 0; i < 35; ++i) {
    cluster_->start_client([to = cluster_->server(leader()).address](Yield& yield, World& world) {
      http1::ask(yield, world, to, {"POST", "/v1/increment/a/n"}, world.clock.now() + seconds(1));
    });
  }
  pass(milliseconds(300));
  for (const NodeId node : cluster_->nodes) simulation().kill(node);
  cluster_->start_all();
  pass(seconds(7));
  EXPECT_EQ(value("a/n"), "35");
  EXPECT_EQ(value("a/lock"), "held");
  pass(seconds(4));
  EXPECT_EQ(value("a/lock"), "404");
}

TEST(LogClock, CountsOnlyTheTimeOfOneTerm) {
  lease::LogClock clock;
  EXPECT_EQ(clock.read({1000}, Term(1), {5}).ns, 5);
  EXPECT_EQ(clock.read({1010}, Term(1), {5}).ns, 15);
  EXPECT_EQ(clock.read({1011}, Term(1), {50}).ns, 50) << "an entry of the last leader";
  EXPECT_EQ(clock.read({9000}, Term(3), {60}).ns, 60);
}

TEST_F(ControllerWrites, WithAMistypedOptionAreRefused) {
  for (const Bytes member :
       {R"("expect":"1")", R"("expected":null)", R"("ttl":0)", R"("ttl":1.5)", R"("ttl":"1")",
        R"("ttl":1,"ttlMs":1)", R"("ttl":9999999999999)", R"("ifRevision":-1)"}) {
    EXPECT_EQ(status("PUT /v1/kv/a/k", R"({"value":"1",)" + member + "}"), 400) << member;
  }
  for (const auto& header :
       http1::Headers{{"If-Match", "x"}, {"If-None-Match", "\"1\""}, {"Plum-Session", "1"}}) {
    EXPECT_EQ(status("PUT /v1/kv/a/k", one_, {header}), 400) << header.first;
  }
  EXPECT_EQ(status("PUT /v1/kv/a/k?ttl=1", one_), 400);
  for (const Bytes query :
       {"limit=0", "limit=x", "limit=1&limit=2", "details=0", "waitMs=1", "key=", "prefix=%"}) {
    EXPECT_EQ(status("GET /v1/kv/a?" + query), 400) << query;
  }
  EXPECT_EQ(status("PUT /v1/kv/a/k", Bytes(500'000, '[')), 413);
  EXPECT_EQ(
      status("PUT /v1/kv/a/k", R"({"value":)" + Bytes(20'000, '[') + Bytes(20'000, ']') + "}"),
      400);
  EXPECT_EQ(status("GET /v1/kv", "", {{"x", Bytes(70'000, 'x')}}), 431);
  EXPECT_EQ(ask("GET /v1/kv").header("plum-revision"), "0");
}

// R-plum-18, R-plum-19
TEST_F(ControllerWrites, AtTheLimitsAreForwarded) {
  std::string name;
  for (int i = 0; i < 2048; ++i) name += "%C3%A4";
  put(name + "/" + name, "1");
  EXPECT_EQ(value(name + "/" + name), "1");
  const auto write_three = [&](std::size_t size) {
    const Bytes item = R"({"key":"k","value":")" + Bytes(size, 'v') + "\"}";
    return status("POST /v1/kv/a/batch", "{\"items\":[" + item + "," + item + "," + item + "]}");
  };
  EXPECT_EQ(write_three((1 << 20) - 100), 200);
  EXPECT_EQ(write_three(1 << 20), 413);
  const auto delete_it = [&](std::size_t times) {
    const json items(times, json{{"key", "k"}, {"delete", true}});
    return status("POST /v1/kv/a/batch", json{{"items", items}}.dump());
  };
  EXPECT_EQ(delete_it(33), 413);
  EXPECT_EQ(get("/v1/stats/a")["keys"], 1);
  EXPECT_EQ(delete_it(32), 200);
}

TEST_F(ControllerWrites, AreUnknownOnlyIfTheyHaveEnteredALog) {
  server_ = leader();
  cluster_->isolate(server_);
  EXPECT_EQ(status("PUT /v1/kv/a/k", one_), 504);
  const http1::Reply refused = ask("PUT /v1/kv/a/refused", one_);
  EXPECT_EQ(refused.status, 503);
  EXPECT_EQ(refused.header("retry-after"), "1");
  EXPECT_EQ(value("a/k"), "503");
  cluster_->isolate(server_, false);
  put("a/k", "2");
  EXPECT_EQ(value("a/refused"), "404");
}

TEST_F(ControllerWrites, AreRefusedWhileTheDiskIsFull) {
  for (const NodeId node : cluster_->nodes) simulation().set_disk_faults(node, {.full = true});
  const Bytes body = json{{"value", Bytes(40'000, 'v')}}.dump();
  int key = 0;
  while (key < 20 && status("PUT /v1/kv/a/" + std::to_string(key), body) != 507) ++key;
  EXPECT_LT(key, 20);
  for (const NodeId node : cluster_->nodes) simulation().set_disk_faults(node, {});
  pass(seconds(10));
  put("a/k", "1");
  EXPECT_EQ(value("a/" + std::to_string(key)), "404");
  EXPECT_EQ(get("/v1/stats/a")["keys"], get("/v1/kv/a/keys")["keys"].size());
}

TEST_F(ControllerWrites, DropNoHistoryForOneFullFollower) {
  const NodeId follower = std::exchange(server_, leader());
  simulation().set_disk_faults(follower, {.full = true});
  for (int revision = 1; revision <= 12; ++revision) put("a/k", Bytes(500'000, 'v'));
  pass(seconds(3));
  EXPECT_EQ(status("GET /v1/kv/a/k?revision=1"), 200);
  EXPECT_EQ(status("DELETE /v1/kv/a/k"), 204);
  pass(seconds(3));
  EXPECT_EQ(status("GET /v1/kv/a/k?revision=1"), 200);
}

// R-plum-55
TEST_F(ControllerWrites, KeepTheirTimeWhileAFullDiskRefusesTheirRenewal) {
  put("a/k", "1", {{"ttl", 60}});
  const TrueTime written = simulation().now();
  for (const NodeId node : cluster_->nodes) simulation().set_disk_faults(node, {.full = true});
  const Bytes body = json{{"value", Bytes(40'000, 'v')}}.dump();
  for (int key = 0; key < 20 && status("PUT /v1/kv/b/k", body) != 507;) ++key;
  simulation().run_until(written + seconds(90));
  EXPECT_EQ(get("/v1/kv/a/keys")["keys"], json({"k"}));
  EXPECT_EQ(value("a/k"), "1");
  EXPECT_EQ(open("/v1/stream?namespace=a")->status, 200);
  for (const NodeId node : cluster_->nodes) simulation().set_disk_faults(node, {});
  pass(seconds(50));
  EXPECT_EQ(value("a/k"), "1");
  pass(seconds(15));
  EXPECT_EQ(value("a/k"), "404");
}

TEST_F(ControllerWrites, OfAllClientsTogetherHaveALimit) {
  constexpr std::size_t kSent = (8 << 20) - 1000;
  bool leave = false;
  std::size_t waiting = 0;
  MemoryBudget& memory = *memory_.at(server_);
  memory.set_limit(344 << 20);  // 64.5 MiB for requests
  for (int i = 0; i < 8; ++i) {
    cluster_->start_client(
        [&, address = cluster_->server(server_).address](Yield& yield, World& world) {
          const auto stream = std::move(*world.streams.connect(yield, address));
          const Bytes head =
              "PUT /v1/kv/a/k HTTP/1.1\r\nHost: localhost\r\ncontent-length: 8388608\r\n\r\n";
          if (stream->write(yield, head + Bytes(kSent, ' '))) ++waiting;
          while (!leave) world.tasks.sleep_until(yield, world.clock.now() + milliseconds(50));
        });
  }
  simulation().run_until([&] { return waiting == 8; }, simulation().now() + seconds(30));
  ASSERT_EQ(waiting, 8U);
  pass(seconds(1));
  const Bytes large = one_ + Bytes(1 << 20, ' ');
  put("a/small", Bytes(60'000, 'v'));
  // A request that is answered no longer counts, although its connection stays.
  int answered = 0;
  cluster_->run_client([&](Yield& yield, World& world) {
    http1::Client client(world, cluster_->server(server_).address);
    const http1::Request request{
        .method = "PUT", .path = "/v1/kv/a/k", .body = one_ + Bytes(400'000, ' ')};
    for (int i = 0; i < 3; ++i) {
      answered += client.call(yield, request, world.clock.now() + seconds(5)).status == 200 ? 1 : 0;
    }
  });
  EXPECT_EQ(answered, 3);
  int large_status = 0;
  cluster_->start_client([&](Yield& yield, World& world) {
    http1::Client client(world, cluster_->server(server_).address);
    const http1::Request request{.method = "PUT", .path = "/v1/kv/a/large", .body = large};
    large_status = client.call(yield, request, world.clock.now() + seconds(9)).status;
  });
  pass(seconds(1));
  EXPECT_EQ(memory.waiters(), 1U);
  EXPECT_EQ(value("a/large"), "404");
  leave = true;
  pass(seconds(1));
  EXPECT_EQ(large_status, 200);
}

TEST(PlainJson, IsParsedAsByTheLibraryOrLeftToIt) {
  const Bytes good =
      " {\"a\" : \"more than 16 bytes, \xc3\xa4\x7f\",\"n\":18446744073709551615,\"b\":10}\n";
  ASSERT_TRUE(parse_plain_object<json>(good).has_value());
  for (std::size_t at = 0; at < good.size(); ++at) {
    for (const char other : Bytes("\"\\{}[:,09-.ea \n\x01\x80\xff") + '\0') {
      for (const std::size_t replaced : {0, 1, 2}) {
        const Bytes text = Bytes(good).replace(at, replaced, 1, other);
        const std::optional<json> plain = parse_plain_object<json>(text);
        if (!plain) continue;
        ASSERT_TRUE(json::accept(text)) << text;
        ASSERT_EQ(plain->dump(), json::parse(text).dump());
      }
    }
  }
}

}  // namespace
}  // namespace plumbline::controller::test
