#pragma once

#include <cstdint>
#include <optional>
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
  // Of a volume: the image whose files at `target` it begins with, or none. An upgrade keeps it.
  std::string image = {};
  // Of a folder in memory, as `mount` takes them, such as "mode=700,uid=999".
  std::string options = {};

  bool operator==(const HostMount&) const = default;
};

// What a container has beyond a machine. Each start of its host is a new container, whose server
// is process 1.
struct ContainerLayout {
  struct Limit {
    int resource = 0;  // of setrlimit
    std::uint64_t soft = 0;
    std::uint64_t hard = 0;

    bool operator==(const Limit&) const = default;
  };
  // The containers on one network reach each other, and find each other by these names.
  struct Network {
    std::string name;
    std::vector<std::string> names = {};  // the first is that of the container

    bool operator==(const Network&) const = default;
  };

  bool has_init = false;      // as process 1, which passes signals to the server and reaps orphans
  bool is_read_only = false;  // its root, but not its mounts
  std::vector<std::string> groups = {};  // further ones of each command, as names or numbers
  std::vector<Limit> limits = {};
  std::int64_t memory_bytes = 0;                // the limit of all its processes; 0: none
  std::int64_t shared_memory_bytes = 64 << 20;  // the size of /dev/shm
  std::vector<Network> networks = {};
  std::string further_hosts = {};  // lines of /etc/hosts
  std::string resolver = {};       // further lines of /etc/resolv.conf

  bool operator==(const ContainerLayout&) const = default;
};

// What tells the host of one server from the others.
struct HostLayout {
  std::vector<std::string> names = {};  // its host name, and then its further names
  std::uint32_t address = 0;            // IPv4
  std::string image = {};               // images::Image::folder; empty: the root of the machine
  std::vector<HostMount> mounts = {};
  std::optional<ContainerLayout> container = {};  // it has an image then

  bool operator==(const HostLayout&) const = default;
};

}  // namespace plumbline::supervisor
