#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "network/http1/client.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// The first servers of a cluster are the members of the discovery; the others belong to the ring.
std::span<const Server> discovery_servers(const Scenario& scenario, const std::vector<Server>& all);
std::span<const Server> ring_servers(const Scenario& scenario, const std::vector<Server>& all);

// The key that the nodes of the ring demand; empty: none.
std::string ring_api_key(const Scenario& scenario);
// The headers of a request to such a node.
http1::Headers ring_headers(const Scenario& scenario);

// The answer of a ring's node to GET /status.
struct RingStatus {
  std::uint64_t epoch = 0;
  bool stable = false;
  bool whole = false;
  bool joined = false;
  std::map<NodeId, std::string> members;    // with "member", "joining" or "leaving"
  std::optional<std::uint64_t> pairs = {};  // none while the node counts them
};

std::optional<RingStatus> ask_ring_status(Yield& yield, World& world, http1::Client& client,
                                          const http1::Headers& headers = {});

}  // namespace plumbline::scenarios
