#pragma once

#include <optional>

#include "nodes/base/ids.h"
#include "nodes/world/streams.h"
#include "nodes/world/world.h"

namespace plumbline {

// Streams that have a route of their own to the client listener of other nodes. A node needs one
// when it cannot reach that listener, or lacks a certificate that only clients have.
class NodeStreams : public Streams {
 public:
  // For connect(). Nothing: the node is reached at its address for clients.
  virtual std::optional<Address> route_to(NodeId node) const = 0;
};

inline std::optional<Address> route_to(const Streams& streams, NodeId node) {
  const auto* const routed = dynamic_cast<const NodeStreams*>(&streams);
  return routed == nullptr ? std::nullopt : routed->route_to(node);
}

// The same environment with other streams.
inline World with_streams(const World& world, Streams& streams) {
  return {world.self,      world.incarnation, world.clock,  world.tasks,
          world.transport, streams,           world.disk,   world.random,
          world.workers,   world.trace,       world.memory, world.connection_threads};
}

}  // namespace plumbline
