#pragma once

#include <string>
#include <vector>

#include "real/ctl/entries.h"

namespace plumbline::ctl {

struct ImportLine {
  std::size_t number = 0;
  Bytes key;
  Bytes value;
  entries::Options options;
};

// Reads JSON lines as `plumbctl export` writes them; "-" is standard input. Throws a Failure that
// names the first wrong line.
std::vector<ImportLine> read_import_file(const std::string& path);

}  // namespace plumbline::ctl
