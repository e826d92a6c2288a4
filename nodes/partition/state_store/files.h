#pragma once

#include <string>

#include "nodes/world/disk.h"

namespace plumbline::state_store {

// Makes a folder in the node's directory, durably, unless it is there.
Status ensure_folder(Yield& yield, Disk& disk, const std::string& name);
// Creates or replaces a file, and syncs its bytes.
Status write_file(Yield& yield, Disk& disk, const std::string& path, BytesView bytes);

}  // namespace plumbline::state_store
