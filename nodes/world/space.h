#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

namespace plumbline {

// Deprecated: log::Space decides about the reserve.
constexpr std::uint64_t space_mark(std::uint64_t state_bytes, std::uint64_t segment_bytes) {
  return state_bytes + 2 * segment_bytes;
}

// Takes no space itself. Errors: kNoSpace if less than `bytes` is free.
Status check_space(Yield& yield, Disk& disk, std::uint64_t bytes);
// The same, because all folders of a disk share its space.
Status check_space(Yield& yield, Disk& disk, const std::string& folder, std::uint64_t bytes);

// The size of a file, or of all files in a folder and below it. What cannot be read counts as zero.
std::uint64_t bytes_of_tree(Yield& yield, Disk& disk, const std::string& path);

}  // namespace plumbline
