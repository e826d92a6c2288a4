#pragma once

#include <cstdint>

#include "nodes/base/time.h"

namespace plumbline::etcd {

// How a member divides long work of its state machine. Members may differ in this. The simulator
// makes slices small and slow, so that a delete of some dozen keys is a large command.
struct Slicing {
  // Other tasks get a turn after the machine has handled this many records.
  std::uint64_t records = 4096;
  Duration pause = {};  // after each slice
  // See storage::EngineOptions.
  std::uint64_t large_commit_bytes = 4 << 20;
};

}  // namespace plumbline::etcd
