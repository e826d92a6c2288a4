#pragma once

#include "nodes/ring/node.h"
#include "nodes/service/front/front.h"

namespace plumbline::ring {

// Adds what a node needs to serve writes of all keys. REQUIRES: all of them live as long as the
// node's fibers.
void add_monitoring(service::Front& front, World& world, const Node& node);

}  // namespace plumbline::ring
