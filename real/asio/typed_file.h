#pragma once

#include <string>
#include <vector>

#include "nodes/base/typed_text.h"

namespace plumbline::real {

// The lines of a file of at most 16 MiB that a person has written; see split_typed_lines().
// Errors: kInvalid, with a line for the operator that begins with the path.
Result<std::vector<std::string>> read_typed_file(const std::string& path);

}  // namespace plumbline::real
