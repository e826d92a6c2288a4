#pragma once

#include <string>
#include <vector>

#include "real/plumbctl/keys.h"

namespace plumbline::ctl {

struct ImportLine {
  std::size_t number = 0;
  Bytes key;
  Bytes value;
  KeyOptions options;
  bool is_element = false;  // `number` counts the elements of a list

  std::string place() const { return (is_element ? "element " : "line ") + std::to_string(number); }
};

// Reads JSON objects as `plumbctl export` writes them, or lists of them; "-" is standard input.
// Throws a Failure that names the first wrong line.
std::vector<ImportLine> read_import_file(const std::string& path);
std::vector<ImportLine> parse_import_file(const std::string& content);

}  // namespace plumbline::ctl
