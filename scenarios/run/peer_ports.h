#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "nodes/world/node_streams.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// The environment of a simulated node that reaches the others only through their peer ports.
class PeerPorts final : public NodeStreams {
 public:
  PeerPorts(World& inner, const std::vector<Server>& servers)
      : inner_(inner.streams), servers_(servers), world_(with_streams(inner, *this)) {}

  World& world() { return world_; }

  Result<std::unique_ptr<Listener>> listen(const Address& address) override {
    return inner_.listen(address);
  }
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override {
    for (const Server& server : servers_) {
      if (address == route_to(server.node)) return inner_.connect(yield, server.address);
    }
    return Error{Errc::kRefused, address.host};
  }
  std::optional<Address> route_to(NodeId node) const override {
    return Address{"peer", static_cast<std::uint16_t>(node.value)};
  }

 private:
  Streams& inner_;
  const std::vector<Server>& servers_;
  World world_;
};

}  // namespace plumbline::scenarios
