#pragma once

#include "nodes/controller/options.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// The store of `plumbd controller`, which clients use by HTTP.
System controller_system();

controller::Options simulated_controller_options(const Scenario& scenario);

}  // namespace plumbline::scenarios
