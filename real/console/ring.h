#pragma once

#include <string>

#include "nodes/ring/node.h"
#include "nodes/service/front/front.h"
#include "real/console/options.h"
#include "real/meters/meters.h"

namespace plumbline::console {

struct RingNode {
  service::Front& front;
  ring::Node& node;
  real::Meters& meters;
  Address address;  // for clients
  std::string api_key;
};

// Adds the console and the requests of plumbctl, and starts the logbook.
// REQUIRES: the options have a logbook.
void serve_ring(const RingNode& own, const Options& options);

}  // namespace plumbline::console
