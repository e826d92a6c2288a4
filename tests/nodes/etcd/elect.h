#pragma once

#include <gtest/gtest.h>

#include <algorithm>

#include "nodes/etcd/state/machine.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd::test {

// Starts the cluster, and returns its leader when each member knows the addresses of all.
inline NodeId elect(replica::test::Cluster& cluster) {
  const NodeId leader = cluster.elect();
  const auto knows_all = [&](NodeId node) {
    const auto& machine = static_cast<const Machine&>(cluster.replica(node).state());
    return std::all_of(cluster.nodes.begin(), cluster.nodes.end(), [&](NodeId member) {
      return machine.members().find(ReplicaId(member.value)) != nullptr;
    });
  };
  const auto all_know = [&] {
    return std::all_of(cluster.nodes.begin(), cluster.nodes.end(), knows_all);
  };
  cluster.simulation.run_until(all_know, cluster.simulation.now() + seconds(10));
  EXPECT_TRUE(all_know());
  return leader;
}

}  // namespace plumbline::etcd::test
