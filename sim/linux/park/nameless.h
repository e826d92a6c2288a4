#pragma once

#include <map>
#include <string>

#include "sim/linux/park/folders.h"

namespace plumbline::supervisor::park {

// The files of a parked world that no path leads to: removed ones, those of memfd_create(), and
// shared memory without a file. All functions throw NoCopy.
//
// Invariant: this class has each of them open, so its bytes outlast the parked descriptors.
class NamelessFiles {
 public:
  static constexpr std::string_view kEnding = " (deleted)";

  // `name` is the one that /proc shows. Does nothing if the file is known already.
  void add(HostId host, const std::string& name, const Descriptor& file);
  // The file of a mapping, or nothing. /proc may show another device than fstat() does.
  std::optional<FileKey> find(const std::string& name, ino_t inode) const;
  // For shared memory that only mappings have. Returns the file that has to get these bytes, or
  // null if another mapping has brought them.
  const Descriptor* add_memory(const std::string& name, FileKey key, Word offset, Word size);

  // In a fork, after Folders::renumber(). Returns the copies, which lack their seals.
  std::map<FileKey, Descriptor> copy(const Spaces& spaces, const Folders& folders,
                                     Renumbering& numbers) const;
  void seal(const std::map<FileKey, Descriptor>& copies) const;

 private:
  struct File {
    HostId host;
    std::string name;  // without kEnding
    Descriptor bytes;
    mode_t mode = ACCESSPERMS;
    int seals = 0;
    std::set<std::pair<Word, Word>> ranges = {};  // of add_memory()
  };

  std::map<FileKey, File> files_;
};

}  // namespace plumbline::supervisor::park
