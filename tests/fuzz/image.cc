// As a layer, any input is refused, or gives a tree whose table can be read again. As the
// documents of an archive, with a zero byte between them, it is refused or lists images.

#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>

#include "nodes/base/assert.h"
#include "nodes/base/json/json.h"
#include "sim/linux/images/catalog.h"
#include "sim/linux/images/file_tree.h"

namespace plumbline::images {
namespace {

void read_as_layer(const std::string& bytes) {
  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("fuzz-image-" + std::to_string(::getpid()));
  std::filesystem::create_directory(folder);
  std::ofstream(folder / "layer") << bytes;
  try {
    FileTree tree(folder);
    for (int i = 0; i < 2; ++i) tree.apply_layer(folder / "layer");
    const FileTable table = tree.write(folder / "root");
    PLUMB_ASSERT(decode_table(encode_table(table)) == table);
  } catch (const BadImage&) {  // NOLINT(bugprone-empty-catch)
  } catch (const std::system_error& error) {
    PLUMB_ASSERT(error.code() == std::errc::filename_too_long, error.what());
  }
  std::filesystem::remove_all(folder);
}

void read_as_documents(const std::string& bytes) {
  std::istringstream stream(bytes);
  const auto read = [&](const std::string&) {
    std::string text;
    return std::getline(stream, text, '\0') && !text.empty() ? std::optional(text) : std::nullopt;
  };
  try {
    for (const ListedImage& image : best_images(images_named(list_images(read, "a"), "a"), "a")) {
      layer_digests_of(image.configuration);
      image_of(image.configuration);
    }
  } catch (const BadImage&) {                   // NOLINT(bugprone-empty-catch)
  } catch (const nlohmann::json::exception&) {  // NOLINT(bugprone-empty-catch)
  }
}

}  // namespace
}  // namespace plumbline::images

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  plumbline::images::read_as_layer(bytes);
  plumbline::images::read_as_documents(bytes);
  plumbline::images::decode_table(bytes);
  return 0;
}
