#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "network/http1/client.h"
#include "nodes/controller/node.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::fuzz {

// A simulated controller of one member.
struct OneController {
  static constexpr NodeId kNode{1};
  using Prepare = std::function<void(World&, const replica::ReplicaOptions&)>;

  // `prepare` may write to the disk before the member starts.
  explicit OneController(const Prepare& prepare = {})
      : cluster({.nodes = 1,
                 .make = [prepare](World& world, std::vector<replica::ReplicaOptions> groups) {
                   if (prepare) prepare(world, groups.front());
                   return std::make_unique<controller::Node>(world, std::move(groups.front()));
                 }}) {
    cluster.elect();
  }

  http1::Reply ask(const std::string& method, const std::string& path, const Bytes& body = "") {
    http1::Reply reply;
    cluster.run_client([&](Yield& yield, World& world) {
      reply = http1::ask(yield, world, cluster.server(kNode).address,
                         {.method = method, .path = path, .body = body},
                         world.clock.now() + seconds(10));
    });
    return reply;
  }

  replica::test::Cluster cluster;
};

}  // namespace plumbline::fuzz
