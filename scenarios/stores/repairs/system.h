#pragma once

#include "scenarios/system/system.h"

namespace plumbline::repairs {

// Gives a Raft store the workloads `steady` and `visitor`. Any other system stays as it is.
scenarios::System with_repairs(scenarios::System store);

}  // namespace plumbline::repairs
