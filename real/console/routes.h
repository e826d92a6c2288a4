#pragma once

#include <memory>

#include "network/http1/server.h"
#include "nodes/replica/replica.h"
#include "real/browse/plain_store.h"
#include "real/browse/store.h"
#include "real/console/options.h"

namespace plumbline::console {

inline constexpr const char* kPagePath = "/kv-store";

// A node as the page and plumbctl see it. At most one of the stores is set.
struct Site {
  std::string kind;
  Address address;  // for clients
  std::shared_ptr<browse::Store> store = nullptr;
  std::shared_ptr<browse::PlainStore> plain_store = nullptr;
  std::function<browse::Object(Yield&)> describe_cluster = {};
};
// For a member of a Raft group, without a store.
Site site_of(World& world, const replica::Replica& node);

// Serves the requests of plumbctl, and the page unless it is off.
// REQUIRES: the server belongs to the node.
void serve_site(http1::Server& server, World& world, const Site& site, const Options& options);

}  // namespace plumbline::console
