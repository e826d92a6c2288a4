#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "scenarios/spec/scenario.h"

// Faults for the nodes of a server that are not alike, and so have no majority.
namespace plumbline::scenarios {

inline bool has_services(const Scenario& scenario) {
  return scenario.subject().has_hosts && !scenario.program->node_names.empty();
}

// Those that the drawn faults of this seed may hit. A restart would cure a service that has not
// survived the fault of another, so every third seed with the default faults hits only one.
std::vector<std::uint32_t> exposed_nodes(const Scenario& scenario, std::uint64_t seed);
// Of those, the ones that may write a file.
std::vector<std::uint32_t> exposed_disks(const Scenario& scenario, std::uint64_t seed);

// Gives the drawn faults of a paced swarm other targets, among the exposed nodes, and makes
// one of them outlast the usual timeouts.
void aim_at_services(Scenario& drawn, KeyedRandom& random);

// Puts an upgrade of each service with a second image between those faults, one at a time. Some
// seeds go back, at the end or halfway.
void add_deployment(Scenario& drawn, KeyedRandom& random);

// Most faults wait for a moment of the service that they aim at.
std::optional<Trigger> draw_own_moment(const Fault& fault, KeyedRandom& random);

}  // namespace plumbline::scenarios
