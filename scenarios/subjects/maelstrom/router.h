#pragma once

#include <map>
#include <set>
#include <string>

#include "scenarios/run/sim_cluster.h"
#include "scenarios/subjects/maelstrom/protocol.h"

namespace plumbline::programs {

// Sends Maelstrom's messages over the simulated network, between nodes, clients and services.
class Router {
 public:
  // REQUIRES: the cluster has added its nodes and clients.
  explicit Router(scenarios::SimCluster& cluster);

  // False if nothing has the name in `dest`.
  bool send(World& sender, const Message& message);
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

 private:
  void start_service(NodeId id, const std::string& name);

  sim::Simulation& simulation_;
  std::map<std::string, NodeId> ids_;
  std::set<NodeId> started_services_;
  std::map<std::string, std::uint64_t> counts_ = {{"between nodes", 0}};
};

bool is_client(NodeId id);

}  // namespace plumbline::programs
