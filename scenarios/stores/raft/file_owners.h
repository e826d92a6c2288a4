#pragma once

#include <optional>
#include <string>

#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// About a node of the five stores at rest: a file that nothing in its state accounts for.
std::optional<std::string> find_unowned_file(SimCluster& cluster, NodeId node);

}  // namespace plumbline::scenarios
