#pragma once

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// The hash ring of `plumbd ring`, with fixed members or with `plumbd discovery`.
System ring_system();

}  // namespace plumbline::scenarios
