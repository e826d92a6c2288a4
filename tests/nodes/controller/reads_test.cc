// Lists, history, long polls, statistics and the description of the routes.
#include <map>
#include <random>

#include "network/http1/body_reader.h"
#include "nodes/base/base64.h"
#include "nodes/controller/hot_keys.h"
#include "tests/nodes/controller/served_store.h"

namespace plumbline::controller::test {
namespace {

using ControllerReads = ServedStore;
using Values = std::map<std::string, std::string>;

// None: the last chunk is missing.
std::optional<Bytes> join_chunks(BytesView bytes) {
  http1::BodyReader reader({.body_bytes = bytes.size()}, std::nullopt);
  reader.read(bytes);
  return reader.complete() ? std::optional(reader.take()) : std::nullopt;
}

// R-plum-11, R-plum-66
TEST_F(ControllerReads, PagesOfEachRevisionAndCountsEqualAModel) {
  start();
  std::mt19937 random(1);
  std::vector<Values> states(1);
  for (int revision = 1; revision <= 6; ++revision) {
    Values state = states.back();
    json items;
    for (int i = 0; i < 500; ++i) {
      const std::string key = std::to_string(random() % 900);
      if (random() % 2 == 0) {
        state.erase(key);
        items.push_back({{"key", key}, {"delete", true}});
      } else {
        state[key] = std::to_string(random());
        items.push_back({{"key", key}, {"value", state[key]}});
      }
    }
    ASSERT_EQ(status("POST /v1/kv/a/batch", json{{"items", items}}.dump()), 200);
    states.push_back(state);
  }
  for (std::size_t revision = 0; revision < states.size(); ++revision) {
    http1::Headers listed;
    std::string after;
    do {
      const http1::Reply page =
          ask("GET /v1/kv/a?limit=300&revision=" + std::to_string(revision) + "&after=" + after);
      const json entries = json::parse(page.body);
      EXPECT_LE(entries.size(), 300U);
      for (const json& entry : entries) listed.emplace_back(entry["key"], entry["value"]);
      after = page.header("plum-next");
    } while (!after.empty());
    EXPECT_EQ(listed, http1::Headers(states[revision].begin(), states[revision].end()));
  }
  std::size_t bytes = 0;
  for (const auto& [key, text] : states.back()) bytes += key.size() + text.size();
  EXPECT_EQ(get("/v1/stats/a")["keys"], states.back().size());
  EXPECT_EQ(get("/v1/stats/a")["bytes"], bytes);
}

// R-plum-4, R-plum-62
TEST_F(ControllerReads, ASlowListShowsOneRevisionOrIsVisiblyIncomplete) {
  start({.history_age = seconds(10), .page_bytes = 10'000});
  put_many("a", 100, {{"value", Bytes(10'000, 'v')}});
  const Bytes before = ask("GET /v1/kv/a").body;
  const auto slow = open("/v1/kv/a", {}, /*is_paused=*/true);
  const auto too_slow = open("/v1/kv/a", {}, /*is_paused=*/true);
  put("b/k", "1");
  put("a/1098", "changed");
  put("a/2000", "new");
  EXPECT_EQ(status("DELETE /v1/kv/a/1099"), 204);
  slow->is_paused = false;
  pass(seconds(12));
  EXPECT_TRUE(join_chunks(slow->body) == before);
  too_slow->is_paused = false;
  pass(seconds(2));
  EXPECT_TRUE(too_slow->has_ended);
  EXPECT_FALSE(join_chunks(too_slow->body).has_value());
}

TEST_F(ControllerReads, LongListsHaveNoChunksInHttp10) {
  start({.page_bytes = 1});
  for (const char* const path : {"a/k", "b/k", "c/k"}) put(path, "");
  EXPECT_EQ(status("DELETE /v1/kv/a/k"), 204);
  const Bytes all = R"({"namespaces":["b","c"]})";
  EXPECT_EQ(ask("GET /v1/kv").body, all);
  EXPECT_TRUE(cluster_->send(server_, "GET /v1/kv HTTP/1.0\r\n\r\n").ends_with("\r\n\r\n" + all));
}

// R-plum-63
TEST_F(ControllerReads, OldVersionsAreRestoredAsNewOnesUntilTheyAreForgotten) {
  start({.history_age = seconds(5)});
  const auto versions = [&](const std::string& query) {
    Lines lines;
    const json history = get("/v1/history/a/k" + query);
    for (const json& one : history["versions"])
      lines.push_back(one["revision"].dump() + " " + one.value("type", ""));
    if (history["more"]) lines.emplace_back("more");
    return lines;
  };
  put("a/k", "7", {{"type", "int"}});
  put("a/other", "");
  pass(seconds(6));  // a version ages from its replacement on
  put("a/k", "x");
  EXPECT_EQ(status("DELETE /v1/kv/a/k"), 204);
  EXPECT_EQ(value("a/k?revision=1"), "7");
  EXPECT_EQ(status("POST /v1/restore/a/k", R"({"revision":4})"), 404);
  EXPECT_EQ(status("POST /v1/restore/a/k", R"({"revision":1})"), 200);
  EXPECT_EQ(value("a/k"), "7");
  EXPECT_EQ(versions(""), (Lines{"5 int", "4 deleted", "3 string", "1 int"}));
  EXPECT_EQ(versions("?before=5&limit=2"), (Lines{"4 deleted", "3 string", "more"}));
  pass(seconds(6));
  EXPECT_EQ(versions(""), Lines{"5 int"});
  EXPECT_EQ(value("a/k?revision=3"), "410");
  EXPECT_EQ(status("GET /v1/kv/a?revision=3"), 410);
  EXPECT_EQ(status("POST /v1/restore/a/k", R"({"revision":3})"), 410);
}

// R-plum-63
TEST_F(ControllerReads, TheHistoryKeepsToItsSize) {
  start({.history_bytes = 3500});
  for (int i = 0; i < 10; ++i) put("a/k", Bytes(1000, 'v'));
  pass(seconds(1));
  EXPECT_EQ(get("/v1/history/a/k")["versions"].size(), 4U);
}

TEST_F(ControllerReads, ALongPollEndsWithAChangeOfItsKeysOrItsTime) {
  start();
  put("a/k1", "1");
  put("a/x", "1");
  const auto key = open("/v1/kv/a/k1?since=1");
  const auto list = open("/v1/kv/a?prefix=k&since=1");
  const auto other = open("/v1/kv/a/k?since=1&waitMs=5000");
  put("a/x", "2");
  put("b/k1", "2");
  pass(seconds(2));
  EXPECT_EQ(key->status + list->status, 0);
  EXPECT_EQ(status("DELETE /v1/kv/a/k1"), 204);
  EXPECT_EQ(open("/v1/kv/a?prefix=k&since=1")->body, "[]");
  EXPECT_EQ(open("/v1/kv/a/k1?since=1")->status, 404);
  EXPECT_EQ(key->status, 404);
  EXPECT_EQ(list->body, "[]");
  EXPECT_EQ(other->status, 0);
  pass(seconds(3));
  EXPECT_EQ(other->status, 404);
}

// R-plum-65
TEST_F(ControllerReads, ValuesAreCompressedOnlyIfThatSavesSpace) {
  start();
  Bytes noise = "\x28\xb5\x2f\xfd";  // as a zstd frame begins
  for (std::mt19937 random(1); noise.size() < 5000;) noise += static_cast<char>(random());
  const auto stored = [&](const Bytes& bytes) -> int {
    put("a/k", encode_base64(bytes), {{"type", "bytes"}});
    EXPECT_EQ(value("a/k"), encode_base64(bytes));
    return get("/v1/stats/a")["storedBytes"];
  };
  EXPECT_LT(stored(Bytes(1025, 'v')), 100);
  EXPECT_EQ(stored(Bytes(1024, 'v')), 1025);
  EXPECT_EQ(stored(noise), 5001);
  EXPECT_EQ(value("a/k?revision=1"), encode_base64(Bytes(1025, 'v')));
}

// R-plum-66
TEST_F(ControllerReads, StatisticsNameTheKeysUsedMost) {
  start();
  for (const char* const path : {"a/r", "b/w", "b/w"}) put(path, "");
  for (const char* const path : {"a/r", "b/w", "a/r", "a/r"}) value(path);
  const json all = get("/v1/stats");
  EXPECT_EQ(all["mostRead"][0].dump(), R"({"count":3,"key":"r","namespace":"a"})");
  EXPECT_EQ(all["mostWritten"][0].dump(), R"({"count":2,"key":"w","namespace":"b"})");
  EXPECT_EQ(all["namespaces"][1], get("/v1/stats/b"));
}

TEST(HotKeys, AFrequentKeyIsFoundAmongMoreKeysThanCounters) {
  HotKeys keys;
  for (int i = 0; i < 10'000; ++i) keys.count("a", i % 100 == 0 ? "hot" : std::to_string(i));
  EXPECT_LE(keys.ranking().size(), HotKeys::kCounters);
  EXPECT_EQ(keys.ranking().front().key, "hot");
  EXPECT_GE(keys.ranking().front().uses, 90U);
}

TEST_F(ControllerReads, OpenApiHasTheRoutesAndTheirSchemas) {
  start();
  const json api = get("/openapi.json");
  EXPECT_EQ(api["paths"]["/v1/kv/{namespace}/{key}"].size(), 3U);
  int references = 0;
  const json flat = api.flatten();
  for (const auto& one : flat.items()) {
    if (!one.key().ends_with("$ref")) continue;
    EXPECT_TRUE(api.contains(json::json_pointer(one.value().get<std::string>().substr(1))))
        << one.value();
    ++references;
  }
  EXPECT_GT(references, 15);
}

}  // namespace
}  // namespace plumbline::controller::test
