#pragma once

#include "nodes/world/disk.h"
#include "scenarios/subjects/maelstrom/protocol.h"

namespace plumbline::programs {

inline constexpr const char* kDiskService = "disk";

// Does what the body of a request to the service `disk` asks, and returns the body of the answer.
Json serve_disk(Yield& yield, Disk& disk, const Json& request);

}  // namespace plumbline::programs
