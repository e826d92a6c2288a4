#include "nodes/log/owner.h"

#include "nodes/fiber/fiber.h"
#include "nodes/log/frame.h"

namespace plumbline::log {

std::optional<std::pair<NodeId, std::uint64_t>> read_owner(Disk& disk,
                                                           const std::string& directory) {
  Yield& yield = Yield::never();
  const auto names = disk.list(yield, directory);
  if (!names) return std::nullopt;
  for (const std::string& name : *names) {
    if (!parse_segment_name(name)) continue;
    const auto file = disk.open(yield, directory + ("/" + name), OpenMode::kRead);
    for (const std::uint64_t sector : {0U, 2U}) {
      Bytes bytes(kSectorBytes, '\0');
      if (!file || !(*file)->read(yield, sector * kSectorBytes, bytes)) continue;
      const Result<SegmentHeader> header = decode_header(bytes, name);
      if (header) return std::pair(header->identity.node, header->identity.cluster);
    }
  }
  return std::nullopt;
}

}  // namespace plumbline::log
