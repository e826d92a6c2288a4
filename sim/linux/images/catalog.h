#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/linux/images/image.h"

// The documents that describe the images in an archive or a layout. Nothing here does I/O. The
// functions throw BadImage, or an exception of the library for JSON.
namespace plumbline::images {

struct ListedImage {
  std::vector<std::string> names = {};   // its tags, and "@sha256:..." for each manifest above it
  std::string platform = {};             // as in "linux/amd64/v2"; empty if damage hides it
  std::string configuration = {};        // JSON
  std::vector<std::string> layers = {};  // paths in the archive, the lowest first
  std::string damage = {};               // why it cannot be used, which spoils no other image
  std::string source = {};               // the archive or layout, in a search through several
};

// Returns nothing if the archive has no such file.
using ReadDocument = std::function<std::optional<std::string>(const std::string& path)>;

// A layout may have tags such as "16" alone, which then belong to the name `repository`.
std::vector<ListedImage> list_images(const ReadDocument& read, const std::string& repository);

// Those that have this name, in any of its spellings.
std::vector<ListedImage> images_named(const std::vector<ListedImage>& all, const std::string& name);
// The intact ones that suit a simulated host best, each once. With a name, those of its own
// registry are better. Throws if there is none.
std::vector<ListedImage> best_images(const std::vector<ListedImage>& all, const std::string& name);
// Adds "latest" to a name that has neither a tag nor a digest.
std::string with_tag(const std::string& name);
// For a message.
std::string joined(const std::set<std::string>& texts);
std::vector<std::string> layer_digests_of(const std::string& configuration);
// Without its folder.
Image image_of(const std::string& configuration);

}  // namespace plumbline::images
