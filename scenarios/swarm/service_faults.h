#pragma once

#include <cstdint>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "scenarios/spec/scenario.h"

// Faults for the nodes of a server that are not alike, and so have no majority.
namespace plumbline::scenarios {

inline bool has_services(const Scenario& scenario) {
  return scenario.subject().has_hosts && !scenario.program->node_names.empty();
}

// Those that drawn faults may hit.
std::vector<std::uint32_t> exposed_nodes(const Scenario& scenario);

// Gives the drawn faults of a paced swarm other targets, among the exposed nodes, and in some seeds
// makes one of them outlast the usual timeouts.
void aim_at_services(Scenario& drawn, KeyedRandom& random);

}  // namespace plumbline::scenarios
