#include "sim/linux/inputs/whole_file.h"

#include <fstream>
#include <sstream>
#include <utility>

#include "nodes/base/typed_text.h"

namespace plumbline::inputs {

std::string bytes_of_file(const std::filesystem::path& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return std::move(bytes).str();
}

std::string text_of_small_file(const std::filesystem::path& path) {
  if (std::error_code missing; file_size(path, missing) > 1 << 20) return {};
  Result<std::string> text = decode_typed_text(bytes_of_file(path));
  return text ? std::move(*text) : std::string();
}

bool write_file(const std::filesystem::path& path, std::string_view bytes) {
  return (std::ofstream(path, std::ios::binary) << bytes << std::flush).good();
}

}  // namespace plumbline::inputs
