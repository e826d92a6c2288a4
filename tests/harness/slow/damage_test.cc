// A disk that has lost something while its node was down.

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "nodes/client/admin.h"
#include "nodes/client/kv_client.h"
#include "tests/harness/slow/support.h"

namespace plumbline::harness {
namespace {

std::string text_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

// Changes a byte of the record that holds `words`; whether there is one.
bool spoil(const std::string& log, const std::string& words) {
  // Before that lie headers and claims, with copies that are good or of no use any more.
  constexpr std::size_t kFirstBatch = (3 + 2 * 8) * 512;
  for (const auto& segment : std::filesystem::directory_iterator(log)) {
    const std::string text = text_of(segment.path());
    const std::size_t at = text.find(words, std::min(kFirstBatch, text.size()));
    if (at == std::string::npos) continue;
    std::fstream file(segment.path(), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(at));
    file.put('?');
    return file.flush().good();
  }
  return false;
}

class DamageTest : public ClusterTest {
 protected:
  bool says(NodeId node, const std::string& what) {
    const std::string line = "plumbd: node " + std::to_string(node.value) + " " + what;
    const std::string& log = cluster_->process(node).log();
    return loop_.run_until([&] { return text_of(log).find(line) != std::string::npos; },
                           real::kPatience);
  }
  // Whether the node comes to hold everything up to this revision on its disk.
  bool syncs(World& world, Yield& yield, NodeId node, Revision revision) {
    client::Admin admin(world, {.servers = cluster_->servers()});
    const client::Server& server = cluster_->servers().at(node.value - 1);
    const Instant limit = world.clock.now() + real::kPatience;
    while (world.clock.now() < limit) {
      const auto status = admin.status(yield, server, limit);
      const bool has_it = status && status->revision() >= revision.value;
      if (has_it && status->durable() == status->last_index()) return true;
    }
    return false;
  }
};

TEST_F(DamageTest, IsToldWithItsPlaceAndRepaired) {
  start(three_nodes());
  const NodeId node(3);
  const auto writer = client(900, [&](World& world, Yield& yield) {
    client::KvClient store(world, with_session(cluster_->servers()));
    for (int i = 10; i < 50; ++i) {
      const Instant limit = world.clock.now() + real::kPatience;
      const client::Outcome put = store.put(yield, "key" + std::to_string(i), "v", limit);
      EXPECT_EQ(put.fate, client::Fate::kOk);
      // The last ones in batches of their own, however far the node lags.
      EXPECT_TRUE(i < 47 || syncs(world, yield, node, put.revision));
    }
  });
  ASSERT_TRUE(all_done(real::kPatience));
  cluster_->terminate(node);
  ASSERT_TRUE(
      loop_.run_until([&] { return cluster_->process(node).has_ended(); }, real::kPatience));
  // The two newest batches lie in a second place; this one does not any more.
  ASSERT_TRUE(spoil(directory_.path() + "/cluster/n3/store/log", "key20"));
  cluster_->start(node);
  EXPECT_TRUE(says(node, "has lost synced data: log/0000000000000001.wal: record "))
      << text_of(cluster_->process(node).log());
  EXPECT_TRUE(says(node, "is repaired: a leader has sent the data that was lost\n"))
      << text_of(cluster_->process(node).log());
}

}  // namespace
}  // namespace plumbline::harness
