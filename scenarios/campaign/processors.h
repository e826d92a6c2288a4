#pragma once

#include <filesystem>

namespace plumbline::scenarios {

// How many processors this process may use: those of the machine, or fewer if it is pinned to some
// or if a container has a quota.
unsigned usable_processors();

// What the quotas of the control groups leave of `processors`, rounded up. `root` has the files of
// /proc and /sys; it is "/" except in tests.
unsigned within_quota(unsigned processors, const std::filesystem::path& root);

}  // namespace plumbline::scenarios
