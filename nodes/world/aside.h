#pragma once

#include <string>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

namespace plumbline {

// Data that a node cannot use may be the last copy of acknowledged writes. So it is not deleted,
// but stays in this folder of the node until a repair has succeeded.
inline constexpr const char* kAsideDirectory = "aside";

// Durably moves a file or a folder to `aside/<number>-<path, with '-' for '/'>`. The number is
// higher than all others there. A crash leaves all of it in one of the two places. Succeeds if
// there is nothing at `path`. REQUIRES: no other task changes `path` or the folder meanwhile.
Status set_aside(Yield& yield, Disk& disk, const std::string& path);

// Durably removes all that was set aside, if there is anything.
Status remove_set_aside(Yield& yield, Disk& disk);

}  // namespace plumbline
