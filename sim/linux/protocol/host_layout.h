#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace plumbline::supervisor {

// Something that a host sees at a path, in place of what its root has there.
struct HostMount {
  enum class Kind {
    kOfMachine,  // a file or folder of the machine; the host's changes go to its own disk
    kOwn,        // a volume of this host alone: a folder on its disk, also if the root lacks it
    kShared,     // a volume of several hosts, which is on no disk; `source` is its name
    kMemory,     // an empty folder that ends with the host's processes
  };

  Kind kind = Kind::kOfMachine;
  std::string source = {};  // a path is absolute, and as the programs of other hosts see it
  std::string target = {};  // absolute
  bool is_read_only = false;

  bool operator==(const HostMount&) const = default;
};

// What tells the host of one server from the others.
struct HostLayout {
  std::vector<std::string> names = {};  // its host name, and then its further names
  std::uint32_t address = 0;            // IPv4
  std::string image = {};               // images::Image::folder; empty: the root of the machine
  std::vector<HostMount> mounts = {};

  bool operator==(const HostLayout&) const = default;
};

}  // namespace plumbline::supervisor
