#pragma once

#include "scenarios/system/system.h"

namespace plumbline::procedures {

// Adds the workload "procedures" to one of the five stores. A scenario with it runs on machines
// with flags, names and volumes, and has no other workload.
scenarios::System with_procedures(scenarios::System store);

}  // namespace plumbline::procedures
