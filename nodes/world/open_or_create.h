#pragma once

#include <memory>
#include <string_view>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

namespace plumbline {

// For reading and writing. An existing file keeps its content, and opens on a full disk too.
inline Result<std::unique_ptr<File>> open_or_create(Yield& yield, Disk& disk,
                                                    std::string_view path) {
  auto file = disk.open(yield, path, OpenMode::kWrite);
  if (file || file.error().code != Errc::kNotFound) return file;
  return disk.open(yield, path, OpenMode::kCreate);
}

}  // namespace plumbline
