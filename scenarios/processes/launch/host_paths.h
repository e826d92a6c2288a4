#pragma once

#include <string>

#include "scenarios/processes/launch/handle.h"

namespace plumbline::harness {

// Opens what a host sees at `path`, whose files lie below `root`. A link with an absolute target
// leads to the host's file, and not to the machine's.
Handle open_on_host(const std::string& root, const std::string& path, int flags);
// Where this process finds an open file.
inline std::string path_of(const Handle& file) {
  return "/proc/self/fd/" + std::to_string(file.get());
}

}  // namespace plumbline::harness
