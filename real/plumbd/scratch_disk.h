#pragma once

#include <memory>

#include "nodes/world/disk.h"

namespace plumbline::process {

// A disk that begins with the files of `base`, and keeps all changes in memory. Storage engines
// write when they are opened, so this lets them read a directory that must stay as it is. Usable
// from any thread; all calls block. REQUIRES: `base` outlives the result. Errors: those of `base`.
Result<std::unique_ptr<Disk>> make_scratch_disk(Disk& base);

}  // namespace plumbline::process
