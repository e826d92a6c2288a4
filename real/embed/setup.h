#pragma once

#include <vector>

#include "nodes/ring/http/http.h"
#include "nodes/ring/options.h"
#include "real/asio/asio_world.h"
#include "real/embed/options.h"

namespace plumbline::embed {

// Options, understood and checked.
struct Setup {
  ring::Options ring;
  ring::HttpOptions http;
  Address listen_peers;
  std::vector<Address> discovery;
  bool discovery_has_tls = false;
  bool carrier_has_tls = false;  // with peers_by_http
};

// Errors: kInvalid, with a line for the operator.
Result<Setup> understand(const Options& options);

// The application's parts, and defaults for the others. They use the ports of `world`.
ring::Parts make_parts(const Options& options, const Setup& setup, real::AsioWorld& asio,
                       World& world);

}  // namespace plumbline::embed
