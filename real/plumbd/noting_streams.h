#pragma once

#include <memory>
#include <optional>

#include "nodes/base/unique_function.h"
#include "nodes/world/node_streams.h"
#include "real/asio/address.h"

namespace plumbline::process {

// A node's Streams, with somebody told where the node listens, or why it cannot: a replica listens
// when it has recovered, so that is also when it is ready.
//
// Other nodes are called through their peer ports. An address for clients may be unreachable for
// nodes, or ask for a certificate that only clients have.
class NotingStreams : public NodeStreams {
 public:
  using Listening = UniqueFunction<void(const Result<Address>& where)>;

  NotingStreams(Streams& inner, Listening listening)
      : inner_(inner), listening_(std::move(listening)) {}

  Result<std::unique_ptr<Listener>> listen(const Address& address) override {
    Result<std::unique_ptr<Listener>> listener = inner_.listen(address);
    listening_(listener ? Result<Address>(real::local_address(**listener))
                        : Result<Address>(listener.error()));
    return listener;
  }
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override {
    return inner_.connect(yield, address);
  }
  std::optional<Address> route_to(NodeId node) const override {
    return real::route_through_peer_port(node);
  }

 private:
  Streams& inner_;
  Listening listening_;
};

}  // namespace plumbline::process
