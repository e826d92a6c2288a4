#pragma once

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// The replicated key-value map of `plumbd replica`.
System map_system();

}  // namespace plumbline::scenarios
