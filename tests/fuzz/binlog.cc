// Any lines for `plumbctl binlog --resume` are refused, or give a cursor that can be resumed again.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <sstream>
#include <string>

#include "nodes/base/assert.h"
#include "nodes/partition/client/backup.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline;
  const std::string input(reinterpret_cast<const char*>(data), size);
  // The fuzzer cannot guess a checksum, so an input may also be a bare cursor.
  mkv::BinlogCursor bare;
  std::istringstream lines(bare.ParseFromString(input) ? partition::to_line(bare) : input);
  std::optional<partition::BinlogFollower> follower;
  for (std::string line; std::getline(lines, line);) {
    if (!partition::resume_after(follower, line)) return 0;
  }
  if (!follower) return 0;
  const std::string saved = partition::to_line(follower->cursor());
  const Status resumed = partition::resume_after(follower, saved);
  PLUMB_ASSERT(resumed.ok() && partition::to_line(follower->cursor()) == saved);
  return 0;
}
