#pragma once

#include <memory>
#include <string_view>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

// Temporary files that vanish when they are closed. These functions block the thread for the disk.
namespace plumbline::storage {

// The file has the name `path` only for a moment.
Result<std::unique_ptr<File>> create_without_name(Disk& disk, std::string_view path);

// A crash can bring that name back, with the content. So its owner calls this when it starts.
void remove_left_name(Disk& disk, std::string_view path);

}  // namespace plumbline::storage
