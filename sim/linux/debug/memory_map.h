#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"

namespace plumbline::supervisor {

// An entry of /proc/PID/smaps.
struct Mapping {
  std::uint64_t start = 0;
  std::uint64_t end = 0;
  std::uint64_t offset = 0;
  std::string rights = {};  // "r-xp"
  std::string name = {};    // a path, a name such as [stack], or empty
  // In memory or in swap, and those of them that no file has.
  std::uint64_t used_bytes = 0;
  std::uint64_t own_bytes = 0;
  std::uint64_t swapped_bytes = 0;
  std::string flags = {};  // the line VmFlags
  dev_t device = 0;
  ino_t inode = 0;

  bool has_right(char right) const { return rights.find(right) != std::string::npos; }
  bool has_file() const { return name.starts_with('/'); }
};

// Differs after a change of the file. It has no device, because each boot of a host mounts its
// files anew. Nothing unless the path leads to a regular file.
std::optional<std::uint64_t> version_of_file(const std::string& path);

// From /proc/PID/maps, which is much faster to read, and lacks the bytes in use.
std::vector<Mapping> read_mappings(pid_t thread);

// The memory of a stopped process. Reading it changes nothing that the process could notice.
class ProcessMemory {
 public:
  explicit ProcessMemory(pid_t thread);

  bool is_readable() const { return memory_.get() >= 0; }
  // Empty if the process has ended.
  const std::vector<Mapping>& mappings() const { return mappings_; }
  // The addresses of the pages in this range that are in memory or in swap.
  // With `only_own`, those that no file has.
  std::vector<std::uint64_t> used_pages(std::uint64_t start, std::uint64_t end,
                                        bool only_own = false) const;
  // Empty if it has only zeros, or cannot be read, as after the end of a file.
  std::string read_page(std::uint64_t address) const;

 private:
  std::vector<Mapping> mappings_;
  Descriptor memory_;
  Descriptor page_map_;
};

}  // namespace plumbline::supervisor
