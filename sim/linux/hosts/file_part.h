#pragma once

#include <memory>

#include "sim/linux/hosts/part.h"

namespace plumbline::hosts {

// Sends a server's files at boot, and from then on applies their changes to its simulated disk.
std::unique_ptr<Part> make_file_part(Link& link);

}  // namespace plumbline::hosts
