#pragma once

#include <functional>

#include "sim/disk/disk_state.h"

namespace plumbline::crash {

// Whether a check can fail at all. It ruins, in several ways, the files of a work that has led
// from `before` to `after`, and returns true at the first such disk that `is_wrong` rejects.
// REQUIRES: `after` has nothing unsynced.
bool rejects_a_ruin(const sim::DiskState& before, const sim::DiskState& after,
                    const std::function<bool(const sim::DiskState&)>& is_wrong);

}  // namespace plumbline::crash
