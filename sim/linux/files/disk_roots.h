#pragma once

#include <sys/stat.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/images/file_table.h"

namespace plumbline::supervisor {

// A mount of a server.
struct DiskRoot {
  enum class Kind {
    kOwn,      // the root of its simulated disk
    kOverlay,  // its changes are on that disk, below `changes`
    kShared,   // see HostMount
    kMemory,
    kOther,  // of the supervisor, within an image
  };

  Kind kind = Kind::kOther;
  // Of an overlay.
  Descriptor lower = Descriptor();
  bool is_of_layout = false;  // then programs see nothing of the machine's file system
  dev_t device = 0;
  const images::FileTable* table = nullptr;  // of an image
  // Of a further mount of a volume: the key of the root that has its files.
  std::string same_as = {};
  // Of a split folder (split_overlay.h): a mount that has caused the split.
  std::string inner_mount = {};
  std::vector<dev_t> devices_of_parts = {};
  // Whether this mount has files of its own that a program can change, and the layer with those.
  bool can_change = false;
  Descriptor upper = Descriptor();
  // The owner of a folder in memory.
  unsigned user = 0;
  unsigned group = 0;
};

// Whether this folder of an upper layer hides all names of the lower one.
bool is_opaque(const std::string& folder);

// What programs see of a file in an overlay of the layout, until the host changes it.
struct LowerFile : images::FileFacts {
  dev_t device;
};

// Translates between the paths of a host and those of its disk.
class DiskRoots {
 public:
  // By path, with a slash at its end.
  std::map<std::string, DiskRoot> all;

  // The innermost one that has this path, or null.
  const DiskRoot* find(const std::string& real_path) const;
  bool is_in(DiskRoot::Kind kind, const std::string& real_path) const;
  // Whether HostLayout has put this path there.
  bool is_of_layout(const std::string& real_path) const;

  std::optional<std::string> disk_path_of(const std::string& real_path) const;
  // Nothing for a folder that only leads to an overlay.
  std::optional<std::string> real_path_of(const std::string& disk_path) const;

  // Whether the image or the machine has this name, which would show again at the next start.
  bool has_lower(const std::string& real_path) const;
  // The same, but no new folder hides it.
  bool shows_lower(const std::string& real_path) const;
  bool is_in_memory(dev_t device) const;
  // `real` is the status of a file without a record.
  std::optional<LowerFile> lower_file(const std::string& real_path, const struct stat& real) const;

 private:
  std::map<std::string, DiskRoot>::const_iterator innermost(const std::string& real_path) const;
};

}  // namespace plumbline::supervisor
