#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

namespace plumbline {

// The rule of all stores: a node is full, and refuses clients' writes that add data, while less
// than this is free. It holds that space as the reserve of its log, against other processes.
//
// `state_bytes`: what the node must write before it can remove older files, including the data that
// only its log has so far. The mark is checked when a segment begins, so one segment stands for the
// growth until then. The other is for the entries that free space.
constexpr std::uint64_t space_mark(std::uint64_t state_bytes, std::uint64_t segment_bytes) {
  return state_bytes + 2 * segment_bytes;
}

// Takes no space itself. Errors: kNoSpace if less than `bytes` is free.
Status check_space(Yield& yield, Disk& disk, std::uint64_t bytes);
// The same, because all folders of a disk share its space.
Status check_space(Yield& yield, Disk& disk, const std::string& folder, std::uint64_t bytes);

}  // namespace plumbline
