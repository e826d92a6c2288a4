#pragma once

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// The store of `plumbd controller`, which clients use by HTTP.
System controller_system();

}  // namespace plumbline::scenarios
