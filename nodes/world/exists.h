#pragma once

#include <string_view>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

// Only kNotFound shows that a name is absent. After any other error, such as a lack of file
// descriptors, it may be there.
namespace plumbline {

template <class T>
Result<bool> was_found(const Result<T>& call) {
  if (!call && call.error().code != Errc::kNotFound) return call.error();
  return call.ok();
}

inline Result<bool> folder_exists(Yield& yield, Disk& disk, std::string_view path) {
  return was_found(disk.list(yield, path));
}

}  // namespace plumbline
