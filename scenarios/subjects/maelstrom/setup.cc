#include "scenarios/subjects/maelstrom/setup.h"

namespace plumbline::programs {
namespace {

// REQUIRES: 0 <= low < high < count.
bool are_neighbours(std::string_view topology, std::uint32_t low, std::uint32_t high,
                    std::uint32_t count) {
  if (topology == "total") return true;
  if (topology == "line") return high == low + 1;
  if (topology.starts_with("tree"))
    return (high - 1) / (topology == "tree" ? 2 : topology.back() - '0') == low;
  std::uint32_t side = 1;
  while (side * side < count) ++side;
  return high == low + side || (high == low + 1 && high % side != 0);
}

}  // namespace

std::deque<Message> setup_requests(const scenarios::Scenario& scenario, std::uint32_t node) {
  const auto count = static_cast<std::uint32_t>(scenario.cluster.nodes.low);
  std::vector<std::string> names;
  Json topology;
  for (std::uint32_t high = 0; high < count; ++high) {
    topology[names.emplace_back(scenario.node_name(high + 1))] = Json::array();
    for (std::uint32_t low = 0; low < high; ++low) {
      if (!are_neighbours(scenario.program->topology, low, high, count)) continue;
      topology[names[low]].push_back(names[high]);
      topology[names[high]].push_back(names[low]);
    }
  }
  const std::string& name = names[node - 1];
  std::deque<Message> requests;
  requests.push_back({kSetupClient,
                      name,
                      {{"type", "init"}, {"msg_id", 1}, {"node_id", name}, {"node_ids", names}}});
  if (scenario.workloads.front().kind == "broadcast")
    requests.push_back(
        {kSetupClient, name, {{"type", "topology"}, {"msg_id", 2}, {"topology", topology}}});
  return requests;
}

}  // namespace plumbline::programs
