#pragma once

#include "nodes/controller/feed.h"
#include "nodes/controller/router.h"
#include "nodes/controller/store.h"

// The requests of docs/stores/controller.md. REQUIRES: all arguments live as long as the node.
namespace plumbline::controller {

// Puts, deletes, batches, increments, restores and sessions.
void add_write_routes(Router& router, Store& store);
// Keys, lists, history and streams. REQUIRES: the feed encodes by event_to_json().
void add_read_routes(Router& router, Store& store, Feed& feed);
// The list of namespaces, and statistics.
void add_usage_routes(Router& router, Store& store);
void add_token_routes(Router& router, Store& store);
void add_backup_route(Router& router, Store& store);

}  // namespace plumbline::controller
