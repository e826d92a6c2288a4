#pragma once

#include <map>
#include <string>

#include "sim/linux/protocol/host_layout.h"

namespace plumbline::supervisor {

// What Docker writes for each start of a container, by path. It has only the container's own name,
// and leaves the others to the name server.
std::map<std::string, std::string> name_files_of_container(const HostLayout& layout);

}  // namespace plumbline::supervisor
