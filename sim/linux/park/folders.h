#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/linux/machine/namespaces.h"
#include "sim/linux/park/picture.h"

namespace plumbline::supervisor::park {

// In a fork, the same objects have the new namespaces.
using Spaces = std::map<HostId, const Namespaces*>;

// Without its holes, which take no memory in the copy either. Throws NoCopy.
void copy_bytes(const Descriptor& from, const Descriptor& to);

// The named files that programs can change, as a parked world has them.
//
// A fork makes all its mounts anew, by the code that has made those of the parked world. This class
// then makes their files equal. It reads and writes an overlay as programs do, and looks at its
// upper layer only to learn which names have changed. All functions throw NoCopy.
//
// Order of calls: add() for each mount; in the fork, copy() and renumber().
// Invariant: nothing changes the files of the parked world after add().
class Folders {
 public:
  struct Location {
    HostId host;
    std::string path;
  };

  explicit Folders(const Spaces& spaces) : spaces_(spaces) {}

  // `upper` is not open unless the mount is an overlay. `left_out` is a name at its top.
  // REQUIRES: the supervisor is in the namespaces of that host.
  void add(HostId host, const std::string& path, const Descriptor& upper,
           const std::string& left_out = {});
  // Null for a file of the machine, and for one without a name.
  const Location* find(FileKey file) const;
  // Of the mount with this device, or null.
  const Location* find(dev_t device) const;
  // The file with the numbers that /proc shows for a mapping, if it has a name.
  std::optional<FileKey> find_mapped(dev_t device, ino_t inode) const;

  void copy() const;
  void renumber(Renumbering& numbers) const;

 private:
  struct Entry {
    enum class Kind : std::uint8_t { kCopied, kRemoved, kLeftAlone };
    std::string path;  // below the mount, with a slash in front
    Kind kind = Kind::kCopied;
    struct stat status = {};
    bool is_complete = false;  // of a folder: it has no other names than these
    std::set<std::string> names = {};
  };
  struct Mount {
    Location location;
    Descriptor root;
    bool is_overlay;
    dev_t upper_device = 0;           // of an overlay
    std::vector<Entry> entries = {};  // parents first
  };

  void add_entry(Mount& mount, const std::string& upper, const std::string& path, bool is_complete,
                 const std::string& left_out);
  static void copy_entry(const Mount& mount, const Entry& entry,
                         std::map<ino_t, std::string>& links);

  const Spaces& spaces_;
  std::list<Mount> mounts_;
  std::map<FileKey, Location> files_;
};

}  // namespace plumbline::supervisor::park
