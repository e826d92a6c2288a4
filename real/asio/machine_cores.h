#pragma once

namespace plumbline::real {

// The cores of this process, within the quota of its cgroup. At least 1.
unsigned usable_cores();

}  // namespace plumbline::real
