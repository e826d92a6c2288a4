#pragma once

#include <memory>
#include <optional>

#include "nodes/world/node_streams.h"
#include "real/asio/address.h"
#include "real/process/introductions.h"
#include "real/tls/options.h"

namespace plumbline::process {

// A node's Streams, which know when another node must be called through its port for nodes.
//
// A node has no certificate that a port for clients must accept, and cannot verify that of
// --auto-tls. The port for nodes has neither problem. Nodes without any TLS are called at their
// address for clients, as earlier releases expect it.
class TlsRoutes : public NodeStreams {
 public:
  // All arguments outlive this.
  TlsRoutes(Streams& inner, const Introductions& introductions, const tls::Options& options)
      : inner_(inner), introductions_(introductions), options_(options) {}

  Result<std::unique_ptr<Listener>> listen(const Address& address) override {
    return inner_.listen(address);
  }
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override {
    return inner_.connect(yield, address);
  }
  // Until a node has introduced itself, it is taken to be like this one.
  std::optional<Address> route_to(NodeId node) const override {
    const bool has_tls = options_.peers.has_certificate() ||
                         introductions_.has_tls(node).value_or(options_.clients.has_certificate());
    return has_tls ? std::optional(real::route_through_peer_port(node)) : std::nullopt;
  }

 private:
  Streams& inner_;
  const Introductions& introductions_;
  const tls::Options& options_;
};

}  // namespace plumbline::process
