#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "nodes/ring/parts.h"
#include "nodes/service/front/metrics_text.h"
#include "nodes/world/world.h"

namespace plumbline::service {
class Front;
}

// The parts of a node that speak HTTP. docs/stores/ring.md has the routes.
namespace plumbline::ring {

struct HttpOptions {
  Address listen;
  std::string api_key;            // which clients must send; empty: none
  std::uint64_t clients_max = 0;  // connections at a time; 0: no limit
  bool serves_peers = false;      // the other nodes use make_http_carrier()
  std::function<void(const Listener&)> listening = [](const Listener&) {};
  // Adds to /metrics what only the environment knows. May be absent.
  std::function<void(service::MetricsText&)> report_process = {};
  std::vector<std::string> origins = {};  // see access::OriginPolicy
  // Adds further routes, before the first client is served. May be absent.
  std::function<void(service::Front&, Node&)> extend = {};
};

// R-ring-16
std::unique_ptr<Controller> make_http_controller(World& world, HttpOptions options);

// Posts the messages to the controllers of the other nodes, which all have this key.
std::unique_ptr<Carrier> make_http_carrier(World& world, std::string api_key);

// A client of `plumbd discovery`, which keeps one ring for each name of a service.
// `has_tls`: the discovery must use TLS to call this node. REQUIRES: at least one server.
std::unique_ptr<Discovery> make_http_discovery(World& world, std::vector<Address> servers,
                                               std::string service, std::string api_key,
                                               bool has_tls = false);

}  // namespace plumbline::ring
