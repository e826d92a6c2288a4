#pragma once

#include <functional>

#include "sim/disk_state.h"

namespace plumbline::sim {

// Calls `visit` with each disk that a loss of power could leave of `disk` now, until it returns
// false. Equal disks may come more than once. The number of calls grows exponentially with the
// unsynced sectors. Returns whether all disks were visited.
bool for_each_crash_state(const DiskState& disk, const std::function<bool(DiskState)>& visit);

}  // namespace plumbline::sim
