// A node that dies in each of its disk calls in turn, and again while it recovers.
#include <gtest/gtest.h>

#include <string>

#include "network/http1/client.h"
#include "tests/nodes/controller/http.h"
#include "tests/nodes/storage/crashing_node.h"

namespace plumbline::controller {
namespace {

class ControllerCrashes : public ::testing::TestWithParam<storage::Crash> {
 public:
  // Writes one key after the other, and returns the names of all keys.
  static std::string put_all(Yield& yield, World& world, const client::Server& server) {
    const auto ask = [&](const http1::Request& request) {
      for (;;) {
        http1::Reply reply =
            http1::ask(yield, world, server.address, request, world.clock.now() + seconds(5));
        if (reply.status == 200) return reply.body;
        world.tasks.sleep_until(yield, world.clock.now() + milliseconds(10));
      }
    };
    for (int key = 0; key < 10; ++key) {
      ask({.method = "PUT",
           .path = "/v1/kv/a/" + std::to_string(key),
           .body = R"({"value":")" + Bytes(200, 'v') + "\"}"});
    }
    return ask({.method = "GET", .path = "/v1/kv/a/keys"});
  }

  static storage::CrashingNode node() {
    return {.make = test::make_node,
            .use = put_all,
            .expected = R"({"namespace":"a","keys":["0","1","2","3","4","5","6","7","8","9"]})",
            .recovery_stride = 17};
  }
};

// R-plum-50
TEST_P(ControllerCrashes, InAnyDiskCallLoseNoAcknowledgedKey) {
  EXPECT_EQ(node().count_broken(GetParam()), 0U);
}

INSTANTIATE_TEST_SUITE_P(, ControllerCrashes, storage::kCrashes, storage::name_of_crash);

TEST(ControllerFailedSyncs, LoseNothingAtTheNextLossOfPower) {
  ControllerCrashes::node().expect_recovery_after_failed_syncs(/*seeds=*/600, /*calls=*/150);
}

// The test of the crashes above.
TEST(ControllerCrashesControl, ADiskThatLiesAboutSyncsLosesKeys) {
  constexpr std::uint64_t kEnough = 50 / storage::kStride + 1;
  EXPECT_EQ(ControllerCrashes::node().count_broken(storage::kNothingSurvives, /*lying_sync=*/true,
                                                   kEnough),
            kEnough);
}

}  // namespace
}  // namespace plumbline::controller
