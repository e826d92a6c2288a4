#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "nodes/base/result.h"

namespace plumbline::compose {

// By its ending, or by its services if it is JSON.
bool is_compose_file(const std::string& path);

// The file, and after it the override file beside it that `docker compose up` would merge. Only a
// file with one of Compose's default names has one.
std::vector<std::filesystem::path> with_override_file(const std::filesystem::path& path);

// These files as JSON. Unless they are that already, Compose resolves them, with these variables
// added to ours. `shown_path` is where a recorded run has had the file, whose folder names a
// project without a name. Errors: kInvalid, with a line that begins with the path.
Result<std::string> read_config(const std::string& path, const std::string& shown_path,
                                const std::vector<std::string>& variables);

}  // namespace plumbline::compose
