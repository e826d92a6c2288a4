#include "nodes/world/space.h"

namespace plumbline {

Status check_space(Yield& yield, Disk& disk, std::uint64_t bytes) {
  return disk.free_bytes(yield) < bytes ? Status(Errc::kNoSpace) : Status();
}

Status check_space(Yield& yield, Disk& disk, const std::string& /*folder*/, std::uint64_t bytes) {
  return check_space(yield, disk, bytes);
}

}  // namespace plumbline
