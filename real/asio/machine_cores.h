#pragma once

#include <optional>

#include "nodes/base/time.h"

namespace plumbline::real {

// The cores of this process, within the quota of its cgroup. At least 1.
unsigned usable_cores();
// The sum over all cores of the machine, since it has started. Nothing: the kernel does not tell.
std::optional<Duration> read_idle_time();

}  // namespace plumbline::real
