#include "nodes/world/space.h"

namespace plumbline {

Status check_space(Yield& yield, Disk& disk, std::uint64_t bytes) {
  return disk.free_bytes(yield) < bytes ? Status(Errc::kNoSpace) : Status();
}

std::uint64_t bytes_of_tree(Yield& yield, Disk& disk, const std::string& path) {
  if (const auto names = disk.list(yield, path)) {
    const std::string inside = path + "/";
    std::uint64_t bytes = 0;
    for (const std::string& name : *names) bytes += bytes_of_tree(yield, disk, inside + name);
    return bytes;
  }
  const auto file = disk.open(yield, path, OpenMode::kRead);
  const Result<std::uint64_t> size = file ? (*file)->size(yield) : file.error();
  // A volume gives out whole blocks, which matters if it has many small files.
  constexpr std::uint64_t kBlockBytes = 4096;
  return size ? (*size + kBlockBytes - 1) / kBlockBytes * kBlockBytes : 0;
}

}  // namespace plumbline
