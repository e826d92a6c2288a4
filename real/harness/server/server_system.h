#pragma once

#include <string>

#include "real/harness/server/server_file.h"
#include "scenarios/system/system.h"

namespace plumbline::harness {

// The system that a file of `--server` describes. It runs only on hosts. Its clients write their
// logs to `folder`.
scenarios::System server_system(const ServerFile& file, const std::string& folder);

}  // namespace plumbline::harness
