// One bit flips in each page of the database in turn.
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/http1/client.h"
#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/storage/sqlite_pages.h"
#include "tests/nodes/controller/http.h"

namespace plumbline::controller {
namespace {

class ControllerDamage : public ::testing::Test {
 protected:
  using Cluster = replica::test::Cluster;
  static constexpr int kCount = 12;
  static constexpr const char* kFile = "namespaces/1/state.db";

  Cluster::Settings settings(std::uint32_t nodes) {
    const auto tune = [](replica::ReplicaOptions& options) {
      options.snapshot_log_entries = 5;
      options.raft.trailing_entries = 1;
    };
    const auto make = [this](World& world, std::vector<replica::ReplicaOptions> groups) {
      if (page_) flip_bit(world.disk, *std::exchange(page_, std::nullopt));
      return test::make_node(world, std::move(groups));
    };
    return {.nodes = nodes, .tune = tune, .make = make};
  }
  // The body of the answer; empty after an error. The workload has no absent key.
  static std::string ask(Cluster& cluster, NodeId node, const std::string& method,
                         const std::string& path, const Bytes& body = "") {
    http1::Reply reply;
    cluster.run_client([&](Yield& yield, World& world) {
      reply = http1::ask(yield, world, cluster.server(node).address,
                         {.method = method, .path = path, .body = body},
                         world.clock.now() + seconds(5));
    });
    EXPECT_TRUE(reply.status == 200 || reply.status == 0 || reply.status >= 500) << reply.body;
    return reply.status == 200 ? reply.body : "";
  }
  static std::string path(int key) { return "/v1/kv/a/" + std::to_string(key); }
  // The last ones take several pages, also when they are compressed.
  static Bytes value(int key) {
    Bytes text;
    for (int i = 0; i <= key * key * 8; ++i) text += hex16(combine(key, i));
    return R"("value":")" + text + '"';
  }
  static void put_all(Cluster& cluster) {
    const NodeId leader = cluster.elect();
    for (int key = 0; key < kCount; ++key) {
      EXPECT_NE(ask(cluster, leader, "PUT", path(key), "{" + value(key) + "}"), "");
    }
    EXPECT_TRUE(cluster.settle());
  }
  // Returns the number of answers, all of which are right.
  static int read_all(Cluster& cluster, NodeId node) {
    int answers = 0;
    for (int key = 0; key < kCount; ++key) {
      const std::string body = ask(cluster, node, "GET", path(key));
      if (body.empty()) continue;
      ++answers;
      EXPECT_NE(body.find(value(key)), std::string::npos) << key;
    }
    return answers;
  }
  static void restart(Cluster& cluster, NodeId node) {
    cluster.simulation.kill(node);
    cluster.simulation.start(node);
    cluster.simulation.run_for(seconds(1));
  }
  // False: the database has fewer pages.
  bool damage(Cluster& cluster, NodeId node, std::uint64_t page) {
    restart(cluster, node);  // copies SQLite's log into the database
    page_ = page;
    restart(cluster, node);
    return has_flipped_;
  }

 private:
  void flip_bit(Disk& disk, std::uint64_t page) {
    const auto file = std::move(*disk.open(Yield::never(), kFile, OpenMode::kWrite));
    const std::uint64_t at =
        (page - 1) * storage::kSqlitePageBytes + mix(page) % storage::kSqlitePageBytes;
    Bytes byte(1, '\0');
    has_flipped_ = *file->read(Yield::never(), at, byte) == 1;
    byte[0] = static_cast<char>(byte[0] ^ (1 << page % 8));
    has_flipped_ = has_flipped_ && file->write(Yield::never(), at, byte);
  }

  std::optional<std::uint64_t> page_;  // to be damaged at the next start
  bool has_flipped_ = false;
};

TEST_F(ControllerDamage, TheOnlyMemberAnswersRightOrNamesThePage) {
  const NodeId node(1);
  int halted = 0;
  for (std::uint64_t page = 1;; ++page) {
    SCOPED_TRACE(page);
    Cluster cluster(settings(1));
    put_all(cluster);
    if (!damage(cluster, node, page)) break;
    const int answers = read_all(cluster, node);
    const std::string& reason = cluster.simulation.halted(node);
    if (reason.empty()) {
      EXPECT_EQ(answers, kCount);
      continue;
    }
    ++halted;
    EXPECT_NE(reason.find("page " + std::to_string(page) + " of " + kFile), reason.npos) << reason;
    EXPECT_NE(reason.find("--restore FILE"), reason.npos) << reason;
  }
  EXPECT_GT(halted, 10);
}

TEST_F(ControllerDamage, AMemberFetchesTheStateFromAnother) {
  int repaired = 0;
  for (std::uint64_t page = 1;; ++page) {
    SCOPED_TRACE(page);
    Cluster cluster(settings(3));
    put_all(cluster);
    const NodeId node = page % 2 == 0 ? *cluster.leader() : cluster.followers().front();
    if (!damage(cluster, node, page)) break;
    read_all(cluster, node);
    cluster.simulation.run_for(seconds(3));
    ASSERT_TRUE(cluster.settle());
    ASSERT_EQ(cluster.simulation.halted(node), "");
    EXPECT_EQ(read_all(cluster, node), kCount);
    if (cluster.simulation.incarnation(node) > Incarnation(3)) ++repaired;
  }
  EXPECT_GT(repaired, 10);
}

}  // namespace
}  // namespace plumbline::controller
