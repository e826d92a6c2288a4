#pragma once

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// The partitioned store of `plumbd partition`.
System partition_system();

}  // namespace plumbline::scenarios
