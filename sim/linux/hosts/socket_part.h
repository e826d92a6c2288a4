#pragma once

#include <memory>

#include "sim/linux/hosts/part.h"

namespace plumbline::hosts {

// Carries a host's TCP on the simulator's streams, and its UDP on the node's Transport.
std::unique_ptr<Part> make_socket_part(Link& link);

}  // namespace plumbline::hosts
