#include "network/http2/local_client.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "tests/network/http2/network.h"

namespace plumbline::http2::test {
namespace {

TEST(LocalClient, KeepsNoConnectionsOfABurstThatHasEnded) {
  std::vector<std::shared_ptr<ClientCall>> calls;
  int cancelled = 0;
  Network network([&](World& world, Server& server) {
    server.add("/Wait", [&cancelled](Yield& yield, ServerCall call) -> GrpcStatus {
      call.read(yield);
      cancelled += call.over() ? 1 : 0;
      return {};
    });
    const auto local = std::make_shared<LocalClient>(world, server);
    server.add("/Begin", [&calls, local](Yield& yield, ServerCall call) -> GrpcStatus {
      for (int i = 0; i < 80; ++i) calls.push_back(local->begin(yield, "/Wait", {}));
      call.write(yield, "");
      return {};
    });
    // The call that stays is on the newest connection.
    server.add("/End", [&calls](Yield& yield, ServerCall call) -> GrpcStatus {
      calls.erase(calls.begin(), calls.end() - std::min<std::ptrdiff_t>(1, std::ssize(calls) - 1));
      call.write(yield, "");
      return {};
    });
  });
  // A local connection has this task at both ends, and the caller's connection at one.
  const auto local_connections_after = [&](Yield& yield, World& world, Client& client,
                                           const char* method) {
    EXPECT_TRUE(client.call(yield, method, "").status.ok());
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    return network.simulation.holdings(kServer).at("tasks \"http2 input\"") / 2;
  };
  EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& client) {
    EXPECT_EQ(local_connections_after(yield, world, client, "/Begin"), 10U);
    EXPECT_EQ(local_connections_after(yield, world, client, "/End"), 1U);
    EXPECT_EQ(local_connections_after(yield, world, client, "/End"), 1U) << "for the next call";
    EXPECT_EQ(cancelled, 80);
  }));
}

}  // namespace
}  // namespace plumbline::http2::test
