// Clients that misbehave at the port of an MVCC store, and others that are served meanwhile.

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/etcd/node.h"
#include "tests/network/http2/raw_client.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd {
namespace {

class Port : public ::testing::Test {
 protected:
  // A client that sends this, and neither ends its connection nor reads.
  void send_and_stay(const Bytes& bytes) {
    cluster_.start_client([bytes, address = address_](Yield& yield, World& world) {
      const auto stream = std::move(*world.streams.connect(yield, address));
      (void)stream->write(yield, bytes);
      world.tasks.sleep_until(yield, Instant::never());
    });
  }
  // Until the server closes a connection on which the client has sent this.
  Duration time_until_end(const Bytes& bytes) {
    Duration time;
    cluster_.run_client([&](Yield& yield, World& world) {
      const auto stream = std::move(*world.streams.connect(yield, address_));
      const Instant begin = world.clock.now();
      EXPECT_TRUE(stream->write(yield, bytes));
      std::array<char, 100> chunk;
      while (const Result<std::size_t> size = stream->read(yield, chunk)) {
        if (*size == 0) break;
      }
      time = world.clock.now() - begin;
    });
    return time;
  }

  replica::test::Cluster cluster_{
      {.nodes = 1, .make = [](World& world, std::vector<replica::ReplicaOptions> groups) {
         return std::make_unique<Node>(world, std::move(groups.front()),
                                       Options{.engine = std::nullopt});
       }}};
  const NodeId node_ = cluster_.elect();
  const Address address_ = cluster_.server(node_).address;
};

TEST_F(Port, ClosesConnectionsOfOtherProtocols) {
  EXPECT_LT(time_until_end("\x16\x03\x01\x02").ns, seconds(1).ns) << "TLS";
  EXPECT_EQ(cluster_.send(node_, "EHLO mail\r\n\r\n").substr(0, 12), "HTTP/1.1 400");
}

TEST_F(Port, ClosesConnectionsThatDoNotBegin) {
  for (const char* const begin : {"", "PRI", "GET /", "PRI * HTTP/2.0\r\n"}) {
    const Duration time = time_until_end(begin);
    EXPECT_GE(time.ns, seconds(9).ns) << begin;
    EXPECT_LE(time.ns, seconds(16).ns) << begin;
  }
}

TEST_F(Port, ServesOthersWhileClientsMisbehave) {
  using http2::test::encode;
  using http2::test::kPreface;
  using http2::test::Type;
  Bytes pings = kPreface + encode({.type = Type::kSettings});
  for (int i = 0; i < 10'000; ++i) pings += encode({.type = Type::kPing, .payload = Bytes(8, 'p')});
  Bytes requests;
  for (int i = 0; i < 1'000; ++i)
    requests += "GET /v0/cluster/status HTTP/1.1\r\nHost: localhost\r\n\r\n";
  for (const Bytes& bytes : {Bytes("GET"), Bytes("\xff\xff\x7f\0data", 8), pings, requests}) {
    for (int i = 0; i < 20; ++i) send_and_stay(bytes);
  }
  const auto begin = cluster_.simulation.now();
  EXPECT_EQ(cluster_.send(node_, "GET /v0/cluster/status HTTP/1.0\r\n\r\n").substr(0, 12),
            "HTTP/1.1 200");
  EXPECT_LT((cluster_.simulation.now() - begin).ns, seconds(1).ns);
}

}  // namespace
}  // namespace plumbline::etcd
