#pragma once

#include <filesystem>

#include "nodes/base/result.h"
#include "sim/disk/disk_state.h"

namespace plumbline::scenarios {

// Creates `folder` with the files of the disk, and with their modes, links and holes.
// Errors: kIo, also if the folder exists and is not empty.
Status write_disk(const sim::DiskState& disk, const std::filesystem::path& folder);

}  // namespace plumbline::scenarios
