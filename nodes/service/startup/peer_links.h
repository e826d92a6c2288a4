#pragma once

#include "nodes/base/ids.h"
#include "nodes/base/time.h"
#include "nodes/world/streams.h"

namespace plumbline::startup {

// The port for the connections below a Transport. A node calls each peer at one address, and calls
// again after a failure, with a pause of at most kCallPauseMax.
class PeerLinks {
 public:
  static constexpr Duration kCallPauseMax = seconds(1);

  virtual ~PeerLinks() = default;
  virtual void set_peer(NodeId peer, const Address& address) = 0;
  virtual void remove_peer(NodeId peer) = 0;
  // The peer has answered the hello, and the connection is still open.
  virtual bool reaches(NodeId peer) const = 0;
  // Whether another process with the number of this node answers there, within kCallPauseMax.
  virtual bool has_double_at(Yield& yield, const Address& address) = 0;
};

// For ReplicaOptions::listen_first, if the operator has given an address for peers.
inline constexpr Duration kListenFirst = PeerLinks::kCallPauseMax + milliseconds(300);

}  // namespace plumbline::startup
