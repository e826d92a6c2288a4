#pragma once

#include <string>
#include <vector>

#include "nodes/base/result.h"

namespace plumbline::compose {

// By its ending, or by its services if it is JSON.
bool is_compose_file(const std::string& path);

// The file as JSON. Unless it is that already, Compose resolves it, with these variables added to
// ours. Errors: kInvalid, with a line that begins with the path.
Result<std::string> read_config(const std::string& path, const std::vector<std::string>& variables);

}  // namespace plumbline::compose
