#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/images/catalog.h"

namespace plumbline::images {

// The unpacked images of this user, each in a folder that is named by its digest. Any number of
// processes may use it at once. All functions throw.
//
// Invariant: a folder has its name only after it is complete, verified and synced.
class Cache {
 public:
  Cache();

  // `source` is an archive, or the folder of a layout. The list of an archive is remembered until
  // the file changes. An archive that the user has not named may be anything, such as a backup, so
  // it is refused as soon as it looks unlike an image.
  std::vector<ListedImage> list(const std::filesystem::path& source, bool is_named) const;
  // Does nothing if the cache has the image. Returns it with its folder.
  Image unpack(const std::filesystem::path& source, const ListedImage& listed) const;
  // Takes a named image from Docker or Podman, if one of them is installed and has it. `choose`
  // gets the images of its archive.
  std::optional<Image> ask_engines(const std::string& name,
                                   ListedImage (*choose)(const std::vector<ListedImage>&)) const;

 private:
  std::optional<Image> find(const std::string& configuration) const;
  std::filesystem::path place_of(const std::string& text, const char* suffix) const;

  std::filesystem::path folder_;
};

}  // namespace plumbline::images
