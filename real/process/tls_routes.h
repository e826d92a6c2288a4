#pragma once

#include <functional>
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
  // All arguments outlive this. It takes the Introductions of either namespace.
  TlsRoutes(Streams& inner, const auto& introductions, const tls::Options& options)
      : inner_(inner), takes_calls_([&introductions, &options](NodeId node) {
          return !introductions.is_of_earlier_release(node) || options.peers.has_certificate() ||
                 introductions.has_tls(node).value_or(false);
        }) {}

  Result<std::unique_ptr<Listener>> listen(const Address& address) override {
    return inner_.listen(address);
  }
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override {
    return inner_.connect(yield, address);
  }
  // Until a node has introduced itself, it is taken to be like this one.
  std::optional<Address> route_to(NodeId node) const override {
    if (!takes_calls_(node)) return std::nullopt;
    return real::route_through_peer_port(node);
  }

 private:
  Streams& inner_;
  std::function<bool(NodeId)> takes_calls_;
};

}  // namespace plumbline::process
