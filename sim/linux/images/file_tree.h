#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>

#include "sim/linux/images/file_table.h"
#include "sim/linux/images/tar_reader.h"

namespace plumbline::images {

// The files of an image. Layers change only this value, and so no entry can reach a file of the
// machine, whatever its name and the links above it. All functions throw.
//
// Invariant: the parent of each path is a folder of the tree.
class FileTree {
 public:
  // The bytes of regular files wait in this folder, under numbers.
  explicit FileTree(std::filesystem::path scratch);

  // Returns the digest of the layer.
  std::string apply_layer(const std::filesystem::path& file);
  // Creates the folder `root`. Devices are left out.
  FileTable write(const std::string& root);

 private:
  struct File {
    FileFacts facts;
    std::string content = {};  // the target of a symbolic link, or the path of the bytes
  };
  struct Name {
    std::shared_ptr<File> file;
    int layer;  // the last one that has this name, or one below it
  };

  void add(const TarEntry& entry, TarReader& reader);
  std::shared_ptr<File> make_file(const TarEntry& entry, TarReader& reader);
  // Follows links as if the tree were the root, and adds the folders that are missing.
  std::string enter_folder(const std::filesystem::path& path);
  // With all below it. A whiteout spares what its own layer has added.
  void remove(const std::string& path, bool is_whiteout);

  std::filesystem::path scratch_;
  std::map<std::string, Name> names_;  // as in FileTable
  TarTotal total_;
  int layer_ = 0;
  std::uint64_t contents_ = 0;
};

}  // namespace plumbline::images
