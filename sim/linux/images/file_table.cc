#include "sim/linux/images/file_table.h"

#include <utility>

#include "nodes/base/parse_number.h"

namespace plumbline::images {
namespace {

template <class Number>
bool take_number(std::string_view& line, Number& number) {
  const std::size_t end = line.find(' ');
  const auto parsed = parse_number<Number>(line.substr(0, end));
  if (!parsed || end == std::string_view::npos) return false;
  number = *parsed;
  line.remove_prefix(end + 1);
  return true;
}

}  // namespace

std::string encode_table(const FileTable& table) {
  std::string bytes;
  for (const auto& [path, file] : table) {
    for (const std::uint32_t number : {file.mode, file.user, file.group})
      bytes += std::to_string(number) + ' ';
    bytes += std::to_string(file.modified_ns) + ' ' + std::to_string(file.number) + ' ';
    bytes += path + '\0';
  }
  return bytes;
}

std::optional<FileTable> decode_table(std::string_view bytes) {
  FileTable table;
  while (!bytes.empty()) {
    const std::size_t end = bytes.find('\0');
    std::string_view line = bytes.substr(0, end);
    FileFacts file;
    if (end == std::string_view::npos || !take_number(line, file.mode) ||
        !take_number(line, file.user) || !take_number(line, file.group) ||
        !take_number(line, file.modified_ns) || !take_number(line, file.number))
      return std::nullopt;
    table.emplace_hint(table.end(), line, file);
    bytes.remove_prefix(end + 1);
  }
  return table.contains("") ? std::optional(std::move(table)) : std::nullopt;
}

}  // namespace plumbline::images
