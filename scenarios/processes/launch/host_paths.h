#pragma once

#include <string>

#include "sim/linux/descriptors/descriptor.h"

namespace plumbline::harness {

// Opens what a host sees at `path`, whose files lie below `root`. A link with an absolute target
// leads to the host's file, and not to the machine's.
Descriptor open_on_host(const std::string& root, const std::string& path, int flags);

}  // namespace plumbline::harness
