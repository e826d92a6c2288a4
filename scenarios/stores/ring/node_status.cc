#include "scenarios/stores/ring/node_status.h"

#include <algorithm>

#include "nodes/base/json/json.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::scenarios {

// The ring has at least one founder, whatever the scenario says.
std::span<const Server> discovery_servers(const Scenario& scenario,
                                          const std::vector<Server>& all) {
  const std::int64_t most = std::min<std::int64_t>(scenario.cluster.nodes.low, std::ssize(all)) - 1;
  return std::span(all).first(
      static_cast<std::size_t>(std::min(scenario.option("discovery"), most)));
}

std::span<const Server> ring_servers(const Scenario& scenario, const std::vector<Server>& all) {
  return std::span(all).subspan(discovery_servers(scenario, all).size());
}

std::string ring_api_key(const Scenario& scenario) {
  return scenario.option("api_key") != 0 ? "key-of-the-ring" : "";
}

http1::Headers ring_headers(const Scenario& scenario) {
  if (scenario.option("api_key") == 0) return {};
  return {{"x-api-key", ring_api_key(scenario)}};
}

std::optional<RingStatus> ask_ring_status(Yield& yield, World& world, http1::Client& client,
                                          const http1::Headers& headers) {
  const http1::Reply reply =
      client.call(yield, {.method = "GET", .path = "/status", .headers = headers},
                  world.clock.now() + seconds(1));
  if (reply.status != 200) return std::nullopt;
  const auto object = parse_json_text(reply.body);
  if (!object.contains("members")) return std::nullopt;
  RingStatus status{object.value("epoch", std::uint64_t{0}), object.value("step", "") == "stable",
                    object.value("disk", "") == "ok", object.value("joined", false)};
  if (!object.value("counting", true)) status.pairs = object.value("pairs", std::uint64_t{0});
  for (const auto& member : object["members"]) {
    status.members[NodeId(member.value("node", 0U))] = member.value("state", "");
  }
  return status;
}

}  // namespace plumbline::scenarios
