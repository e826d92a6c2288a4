#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "network/http1/client.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// The first servers of a cluster are the members of the discovery; the others belong to the ring.
std::span<const Server> discovery_servers(const Scenario& scenario, const std::vector<Server>& all);
std::span<const Server> ring_servers(const Scenario& scenario, const std::vector<Server>& all);

// The answer of a ring's node to GET /status.
struct RingStatus {
  std::uint64_t epoch = 0;
  bool stable = false;
  bool whole = false;
  bool joined = false;
  std::map<NodeId, std::string> members;  // with "member", "joining" or "leaving"
};

std::optional<RingStatus> ask_ring_status(Yield& yield, World& world, http1::Client& client);

}  // namespace plumbline::scenarios
