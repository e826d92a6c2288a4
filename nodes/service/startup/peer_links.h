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
  // Whether another process with the number and the store of this node answers there in time.
  virtual bool has_double_at(Yield& yield, const Address& address) = 0;
  // A peer has lately called or answered, but has failed the handshake. It may have a store.
  virtual bool has_failed_handshake() const { return false; }
};

// The links of a machine that has the functions of real::AsioWorld. The machine outlives their use.
template <class Machine>
class LinksOf final : public PeerLinks {
 public:
  explicit LinksOf(Machine& machine) : machine_(machine) {}

  void set_peer(NodeId peer, const Address& address) override { machine_.set_peer(peer, address); }
  void remove_peer(NodeId peer) override { machine_.remove_peer(peer); }
  bool reaches(NodeId peer) const override { return machine_.connected(peer); }
  bool has_double_at(Yield& yield, const Address& address) override {
    return machine_.has_double_at(yield, address, kCallPauseMax);
  }
  bool has_failed_handshake() const override {
    if constexpr (requires { machine_.has_failed_handshake(); })
      return machine_.has_failed_handshake();
    return false;
  }

 private:
  Machine& machine_;
};

// For ReplicaOptions::listen_first, if the operator has given an address for peers.
inline constexpr Duration kListenFirst = PeerLinks::kCallPauseMax + milliseconds(300);

}  // namespace plumbline::startup
