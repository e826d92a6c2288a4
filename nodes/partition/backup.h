#pragma once

#include "network/http1/server.h"
#include "nodes/partition/router.h"

namespace plumbline::partition {

// Serves all ranges of the store as they were at one instant during the request. It needs the
// administrator's token. REQUIRES: all arguments live as long as the node.
void add_backup_route(http1::Server& server, Context& context, Directory& directory,
                      Router& router);

}  // namespace plumbline::partition
