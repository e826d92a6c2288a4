#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/images/image.h"

// The documents that describe the images in an archive or a layout. Nothing here does I/O. The
// functions throw BadImage, or an exception of the library for JSON.
namespace plumbline::images {

struct ListedImage {
  std::vector<std::string> names;   // its tags, and "@sha256:..." for each manifest above it
  std::string configuration;        // JSON
  std::vector<std::string> layers;  // paths in the archive, the lowest first
};

// Returns nothing if the archive has no such file.
using ReadDocument = std::function<std::optional<std::string>(const std::string& path)>;

// A layout may have tags such as "16" alone, which then belong to the name `repository`.
std::vector<ListedImage> list_images(const ReadDocument& read, const std::string& repository);

// Those that have this name, in any of its spellings.
std::vector<ListedImage> images_named(const std::vector<ListedImage>& all, const std::string& name);
// As in "linux/amd64".
std::string platform_of(const std::string& configuration);
std::vector<std::string> layer_digests_of(const std::string& configuration);
// Without its folder.
Image image_of(const std::string& configuration);

}  // namespace plumbline::images
