// What a simulated volume holds.

#include <cstdint>

#include "sim/disk/disk.h"
#include "sim/machine.h"

namespace plumbline::sim {

// The fault of a full disk stands for another program, whose files have no size.
std::uint64_t SimDisk::used_bytes(Yield& yield) {
  if (machine_.disk_faults.full || machine_.disk_capacity == UINT64_MAX) return UINT64_MAX;
  return machine_.disk_capacity - free_bytes(yield);
}

}  // namespace plumbline::sim
