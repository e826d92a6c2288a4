#pragma once

#include "nodes/partition/node.h"
#include "real/console/options.h"

namespace plumbline::console {

// A node whose port for keys also serves the console and the requests of plumbctl.
std::unique_ptr<partition::Node> make_partitions(World& world, replica::ReplicaOptions replica,
                                                 const partition::Options& store,
                                                 const Options& options);

}  // namespace plumbline::console
