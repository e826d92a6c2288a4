#pragma once

#include <memory>

#include "network/http1/server.h"
#include "nodes/replica/replica.h"
#include "real/browse/store.h"
#include "real/console/options.h"

namespace plumbline::console {

// Serves the page and its interface under /kv-store. Without a store, that has only the cluster.
// REQUIRES: the server belongs to the node.
void add_console(http1::Server& server, World& world, const replica::Replica& node,
                 const std::shared_ptr<browse::Store>& store, const Options& options);

}  // namespace plumbline::console
