#include "real/asio/machine_memory.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>

#include "nodes/base/control_groups.h"

namespace plumbline::real {

// Without a limit, version 2 has the word "max" and version 1 a huge number.
std::uint64_t within_memory_limit(std::uint64_t bytes, const std::filesystem::path& root) {
  std::ifstream groups(root / "proc/self/cgroup");
  for (const std::string& folder : parse_control_groups(groups, "memory")) {
    for (const char* const name : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
      std::uint64_t limit = 0;
      if (std::ifstream(root / folder / name) >> limit && limit != 0)
        bytes = std::min(bytes, limit);
    }
  }
  return bytes;
}

std::uint64_t default_memory_budget() {
  static const std::uint64_t usable = within_memory_limit(
      static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE)), "/");
  return usable / 4;
}

}  // namespace plumbline::real
