#pragma once

#include <memory>
#include <optional>

#include "nodes/world/node_streams.h"
#include "real/asio/address.h"
#include "real/process/introductions.h"
#include "real/tls/options.h"

namespace plumbline::process {

// A node's Streams, which call other nodes through their peer ports. An address for clients may be
// unreachable for nodes, or ask for a certificate that only clients have.
//
// A node of 0.2.0 takes such calls only if it has TLS. Otherwise it is called as clients call it.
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
    const bool has_tls =
        options_.peers.has_certificate() || introductions_.has_tls(node).value_or(false);
    if (introductions_.is_of_earlier_release(node) && !has_tls) return std::nullopt;
    return real::route_through_peer_port(node);
  }

 private:
  Streams& inner_;
  const Introductions& introductions_;
  const tls::Options& options_;
};

}  // namespace plumbline::process
