#pragma once

#include <memory>

#include "scenarios/cluster/moments.h"

namespace plumbline::scenarios {

class SimCluster;

// Null if no fault of the cluster's scenario needs them, which spares the run all counting.
std::shared_ptr<Moments> make_moments(SimCluster& cluster);

}  // namespace plumbline::scenarios
