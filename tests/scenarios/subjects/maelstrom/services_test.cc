#include "scenarios/subjects/maelstrom/services.h"

#include <gtest/gtest.h>

#include <set>

#include "nodes/base/hash.h"
#include "scenarios/subjects/maelstrom/disk_service.h"
#include "sim/world.h"

namespace plumbline::programs {
namespace {

struct Store {
  Service service;
  std::uint64_t requests = 0;

  Json ask(const char* caller, const Json& body) {
    return service({caller, "", body}, mix(++requests));
  }
  void write(const char* caller, int key, int value) {
    ask(caller, {{"type", "write"}, {"key", key}, {"value", value}});
  }
  int read(const char* caller, int key) {
    return ask(caller, {{"type", "read"}, {"key", key}}).value("value", 0);
  }
};

TEST(Services, CasCreatesOnlyIfAsked) {
  Store store{make_service("lin-kv")};
  Json cas = {{"type", "cas"}, {"key", 1}, {"from", 1}, {"to", 2}};
  EXPECT_EQ(store.ask("a", cas)["code"], 20);
  cas["create_if_not_exists"] = true;
  EXPECT_EQ(store.ask("a", cas)["type"], "cas_ok");
  EXPECT_EQ(store.ask("b", cas)["code"], 22);
  EXPECT_EQ(store.ask("b", {{"type", "delete"}})["code"], 10);
}

TEST(Services, SequentialReadsLagButKeepTheOrderOfWrites) {
  Store store{make_service("seq-kv")};
  int stale = 0;
  for (int value = 1, seen = 0; value < 200; ++value) {
    store.write("a", 1, value);
    store.write("a", 2, value);
    EXPECT_EQ(store.read("a", 2), value);
    const int second = store.read("b", 2);
    EXPECT_GE(second, std::exchange(seen, second));
    EXPECT_GE(store.read("b", 1), second);
    stale += second < value ? 1 : 0;
  }
  EXPECT_GT(stale, 50);
}

TEST(Services, CopiesDifferAndThenConverge) {
  Store store{make_service("lww-kv")};
  for (int value = 1; value < 20; ++value) store.write("a", 1, value);
  const auto values = [&] {
    std::set<int> seen;
    for (int i = 0; i < 100; ++i) seen.insert(store.read("a", 1));
    return seen.size();
  };
  EXPECT_GT(values(), 1U);
  EXPECT_EQ(values(), 1U);
}

// Starts a node for the requests, cuts its power, and returns the last answer.
class DiskOfNode {
 public:
  explicit DiskOfNode(std::uint64_t seed) : simulation_({.seed = seed}) {
    simulation_.add_node(NodeId(1), "n0", [this](World& world) {
      world.tasks.spawn("test", [this, &world](Yield& yield) {
        for (const Json& request : requests_) answer_ = serve_disk(yield, world.disk, request);
      });
      return std::make_unique<Node>();
    });
  }

  Json ask(const std::string& requests) {
    requests_ = reports::parsed("[" + requests + "]");
    simulation_.start(NodeId(1));
    simulation_.run_for(seconds(1));
    simulation_.power_loss(NodeId(1));
    return answer_;
  }

 private:
  Json requests_;
  Json answer_;
  sim::Simulation simulation_;
};

TEST(DiskService, SyncedChangesSurvive) {
  DiskOfNode disk(1);
  disk.ask(R"({"type":"write","path":"a","data":"ab"}, {"type":"write","path":"a","data":"cd"},
      {"type":"write","path":"a","data":"X","offset":1}, {"type":"truncate","path":"a","size":3},
      {"type":"rename","path":"a","to":"b"}, {"type":"sync","path":"b"})");
  EXPECT_EQ(disk.ask(R"({"type":"read","path":"b"})")["data"], "aXc");
  disk.ask(R"({"type":"remove","path":"b"}, {"type":"sync"})");
  EXPECT_EQ(disk.ask(R"({"type":"read","path":"b"})")["code"], 20);
}

TEST(DiskService, UnsyncedWriteIsKeptLostOrTorn) {
  std::set<std::string> fates;
  const std::string data(1'000, 'x');
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    DiskOfNode disk(seed);
    disk.ask(text_of({{"type", "write"}, {"path", "a"}, {"data", data}}));
    const std::string left = text_in(disk.ask(R"({"type":"read","path":"a"})"), "data");
    fates.insert(left == data ? "kept" : left.find('x') == left.npos ? "lost" : "torn");
  }
  EXPECT_EQ(fates.size(), 3U);
}

TEST(DiskService, MalformedRequestIsRefused) {
  for (const char* request :
       {R"({"type":"read"})", R"({"type":"read","path":"../a"})", R"({"type":"write","path":"a"})",
        R"({"type":"write","path":"a","data":"","offset":-1})"})
    EXPECT_EQ(DiskOfNode(1).ask(request)["code"], 12) << request;
}

}  // namespace
}  // namespace plumbline::programs
