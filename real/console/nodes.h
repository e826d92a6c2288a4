#pragma once

#include <memory>
#include <vector>

#include "nodes/controller/node.h"
#include "nodes/etcd/node.h"
#include "nodes/map/node.h"
#include "real/console/options.h"

// Nodes whose port for clients also serves the console and the requests of plumbctl.
namespace plumbline::console {

std::unique_ptr<controller::Node> make_controller(World& world, replica::ReplicaOptions replica,
                                                  controller::Options controller,
                                                  const Options& options);
std::unique_ptr<etcd::Node> make_mvcc(World& world, replica::ReplicaOptions replica,
                                      const etcd::Options& store, const Options& options);
std::unique_ptr<map::Node> make_map(World& world, std::vector<replica::ReplicaOptions> groups,
                                    const Options& options);

}  // namespace plumbline::console
