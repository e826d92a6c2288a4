#pragma once

#include <cstdint>
#include <string>

#include "checker/history/result.h"

namespace plumbline::checker {

inline constexpr std::uint64_t kWholeFileMibMax = 256;

// The testbed's reader of files that a user names. A pipe or a device may be endless, so its limit
// is at most the default. The reason of a problem begins with "cannot be read: ".
Result<std::string> read_whole_file(const std::string& path,
                                    std::uint64_t mib_max = kWholeFileMibMax);

}  // namespace plumbline::checker
