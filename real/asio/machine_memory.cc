#include "real/asio/machine_memory.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

namespace plumbline::real {
namespace {

// The folders of this process's control groups for memory, and of all groups above them.
std::vector<std::filesystem::path> control_groups(const std::filesystem::path& root) {
  std::vector<std::filesystem::path> folders;
  std::ifstream groups(root / "proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    // hierarchy:controllers:path, for version 2 "0::path".
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const bool is_meant = ("," + controllers + ",").find(",memory,") != std::string::npos;
    if (!controllers.empty() && !is_meant) continue;
    const std::filesystem::path top = root / "sys/fs/cgroup" / controllers;
    std::filesystem::path group = std::filesystem::path(line.substr(second + 1)).relative_path();
    for (; !group.empty(); group = group.parent_path()) folders.push_back(top / group);
    folders.push_back(top);
  }
  return folders;
}

}  // namespace

// Without a limit, version 2 has the word "max" and version 1 a huge number.
std::uint64_t within_memory_limit(std::uint64_t bytes, const std::filesystem::path& root) {
  for (const std::filesystem::path& folder : control_groups(root)) {
    for (const char* const name : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
      std::uint64_t limit = 0;
      if (std::ifstream(folder / name) >> limit && limit != 0) bytes = std::min(bytes, limit);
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
