#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

// The files in the cache belong to the user who has unpacked them, and have plain modes. A table
// beside them has what the image says about each.
namespace plumbline::images {

// In Image::folder.
inline constexpr const char* kRootName = "/root";
inline constexpr const char* kTableName = "/files";

struct FileFacts {
  std::uint32_t mode = 0;  // with the type
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  std::int64_t modified_ns = 0;
  std::uint64_t number = 0;  // from 1; hard links have the same

  bool operator==(const FileFacts&) const = default;
};

// By absolute path, without symbolic links above the last part. The root's path is empty.
using FileTable = std::map<std::string, FileFacts>;

std::string encode_table(const FileTable& table);
std::optional<FileTable> decode_table(std::string_view bytes);

}  // namespace plumbline::images
