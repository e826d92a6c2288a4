#pragma once

#include <string>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"

namespace plumbline::process {

// Either the old file or the new one is there after a crash. REQUIRES: the directory is locked.
Status replace_file(const std::string& directory, const std::string& file_name, BytesView bytes);

}  // namespace plumbline::process
