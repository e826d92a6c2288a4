// Whatever a client sends to the port of an MVCC store, its connection ends, and the next client is
// served.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "nodes/etcd/node.h"
#include "tests/nodes/replica/cluster.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline;
  GTEST_FLAG_SET(break_on_failure, true);
  replica::test::Cluster cluster{
      {.nodes = 1, .make = [](World& world, std::vector<replica::ReplicaOptions> groups) {
         return std::make_unique<etcd::Node>(world, std::move(groups.front()),
                                             etcd::Options{.engine = std::nullopt});
       }}};
  const NodeId node = cluster.elect();
  cluster.send(node, {reinterpret_cast<const char*>(data), size});
  const Bytes answer = cluster.send(node, "GET /v0/cluster/status HTTP/1.0\r\n\r\n");
  EXPECT_EQ(answer.substr(0, 12), "HTTP/1.1 200");
  return 0;
}
