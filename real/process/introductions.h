#pragma once

#include <map>
#include <optional>
#include <string>

#include "network/wire/messages.pb.h"
#include "nodes/world/streams.h"
#include "nodes/world/transport.h"
#include "real/meters/meters.h"
#include "real/process/peer_finder.h"

namespace plumbline::process {

// A node's Transport. Beside the node's own messages it carries the addresses at which nodes listen
// for clients, so that a client that knows one server can ask it for all others. These
// messages also serve as pings.
//
// Only programs written against a release use this class. `plumbd` has startup::Introductions.
class Introductions : public Transport {
 public:
  Introductions(Transport& inner, NodeId self) : inner_(inner), self_(self) {}

  void send(NodeId to, MessageLabel label, Bytes payload) override {
    inner_.send(to, label, std::move(payload));
  }
  void set_receiver(Receiver receiver) override;
  void set_close_handler(CloseHandler handler) override {
    inner_.set_close_handler(std::move(handler));
  }

  // Where this node listens for clients, and whether it has TLS for them.
  void set_own(const Address& address, bool has_tls) { known_[self_] = {address, has_tls}; }
  // From now on each send_to() is a ping, whose result `meters` counts. Both outlive this.
  void measure(const Clock& clock, real::Meters& meters) {
    clock_ = &clock;
    meters_ = &meters;
  }
  // From now on the messages carry its announcements too. It outlives this.
  void announce_for(PeerFinder& finder) { finder_ = &finder; }
  // REQUIRES: set_own() was called.
  void send_to(NodeId peer);
  // Empty when the node has not sent it yet. `host`: where other nodes reach it; this replaces an
  // address that stands for all addresses of its machine.
  std::string client_address_of(NodeId node, const std::string& host) const;
  // Nothing when the node has not sent it yet.
  std::optional<bool> has_tls(NodeId node) const;
  // The node is known to run 0.2.0.
  bool is_of_earlier_release(NodeId node) const;

 private:
  struct Known {
    Address address;
    bool has_tls = false;
    bool is_of_earlier_release = false;
  };

  void send_own(NodeId peer, wire::PeerMessage message);
  void learn(NodeId from, BytesView payload);

  Transport& inner_;
  const NodeId self_;
  std::map<NodeId, Known> known_;
  const Clock* clock_ = nullptr;
  real::Meters* meters_ = nullptr;
  PeerFinder* finder_ = nullptr;
  std::map<NodeId, int> unanswered_;  // pings in a row
};

}  // namespace plumbline::process
