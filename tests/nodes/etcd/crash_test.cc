// A node that dies in each of its disk calls in turn, and again while it recovers.
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/etcd/node.h"
#include "tests/nodes/storage/crashing_node.h"

namespace plumbline::etcd {
namespace {

constexpr std::uint64_t kAppends = 8;
constexpr storage::EngineOptions kTinyEngine{
    .flush_bytes = 1 << 10, .cache_bytes = 16 << 10, .table_bytes = 4 << 10};

class EtcdCrashes : public ::testing::TestWithParam<storage::Crash> {
 public:
  // Returns one '+' for each append that took effect.
  static std::string append_all(Yield& yield, World& world, const client::Server& server) {
    client::KvClient store(world, {.servers = {server}, .session = true});
    const Instant end = world.clock.now() + seconds(1'000);
    for (std::uint64_t i = 0; i < kAppends; ++i) {
      if (store.append(yield, "k", "+" + Bytes(200, ' '), end).fate != client::Fate::kOk) return "";
    }
    Bytes value = store.get(yield, "k", end).value.value_or("");
    std::erase(value, ' ');
    return value;
  }

  static storage::CrashingNode node() {
    const auto make = [](World& world, std::vector<replica::ReplicaOptions> groups) {
      return std::make_unique<Node>(world, std::move(groups.front()),
                                    Options{.engine = kTinyEngine});
    };
    return {.make = make,
            .use = append_all,
            .expected = std::string(kAppends, '+'),
            .recovery_stride = 41};
  }
};

// R-raft-22, R-raft-25
TEST_P(EtcdCrashes, InAnyDiskCallLetEachCommandTakeEffectOnce) {
  EXPECT_EQ(node().count_broken(GetParam()), 0U);
}

INSTANTIATE_TEST_SUITE_P(, EtcdCrashes, storage::kCrashes, storage::name_of_crash);

TEST(EtcdFailedSyncs, LoseNothingAtTheNextLossOfPower) {
  EtcdCrashes::node().expect_recovery_after_failed_syncs(/*seeds=*/300, /*calls=*/150);
}

// The test of the crashes above.
TEST(EtcdCrashesControl, ADiskThatLiesAboutSyncsLosesCommands) {
  constexpr std::uint64_t kEnough = 50 / storage::kStride + 1;
  EXPECT_EQ(
      EtcdCrashes::node().count_broken(storage::kNothingSurvives, /*lying_sync=*/true, kEnough),
      kEnough);
}

}  // namespace
}  // namespace plumbline::etcd
