#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "nodes/base/ids.h"
#include "nodes/world/disk.h"

namespace plumbline::log {

// The node and the cluster in the first readable header of the log in `directory`, if there is one.
// Blocks the thread for the disk.
std::optional<std::pair<NodeId, std::uint64_t>> read_owner(Disk& disk,
                                                           const std::string& directory);

}  // namespace plumbline::log
