#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

namespace plumbline {

// Asks whether the disk has this many bytes free now, with a file `space.tmp` in `folder` that
// exists for a moment. Errors: kNoSpace; those of the disk.
Status check_space(Yield& yield, Disk& disk, const std::string& folder, std::uint64_t bytes);

}  // namespace plumbline
