#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

namespace plumbline {

// Takes no space itself. Errors: kNoSpace if less than `bytes` is free.
Status check_space(Yield& yield, Disk& disk, std::uint64_t bytes);

// The size of a file, or of all files in a folder and below it. What cannot be read counts as zero.
std::uint64_t bytes_of_tree(Yield& yield, Disk& disk, const std::string& path);

}  // namespace plumbline
