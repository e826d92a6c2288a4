#pragma once

#include <functional>
#include <memory>

#include "nodes/ring/hash_ring/record.h"
#include "nodes/ring/metrics.h"
#include "nodes/ring/storage.h"
#include "nodes/world/world.h"

// The parts of a node that an application may replace. All run in the node's thread, and must not
// block it: they wait by their Yield, or on World::workers.
namespace plumbline::ring {

class Node;

// Carries the messages of a RemoteKVRepo to Node::receive() of another node. Messages may be lost,
// repeated or late.
class Carrier {
 public:
  virtual ~Carrier() = default;
  // Called with each new view, for each other node whose addresses are known.
  virtual void set_addresses(NodeId node, const hash_ring::Addresses& addresses) = 0;
  virtual void send(NodeId to, MessageLabel label, Bytes message) = 0;
  // Whether another process with this node's number answers there. False if it cannot tell.
  virtual bool has_double_at(Yield& /*yield*/, const hash_ring::Addresses& /*addresses*/) {
    return false;
  }
  // A node has lately called or answered, but has failed the handshake. It may have a ring.
  virtual bool has_failed_handshake() const { return false; }
};

// Serves callers from outside (R-ring-7).
class Controller {
 public:
  virtual ~Controller() = default;
  // Called once, when the node has recovered. Spawns the tasks that serve.
  virtual Status start(Node& node) = 0;
  virtual Counts metrics() const { return {}; }
  // Called before the node stops in good order. It may wait up to a second for its callers.
  virtual void drain_callers(Yield& /*yield*/) {}
};

// Keeps the record of a ring (R-ring-9). While it fails, members cannot change; reads and writes go
// on. Errors: kInvalid when no later call can succeed, with a line for the operator.
class Discovery {
 public:
  virtual ~Discovery() = default;
  // Announces that the node runs. `on_update` makes it call get_nodes() sooner than it would.
  virtual Status register_node(Yield& yield, const hash_ring::Member& self,
                               const hash_ring::Addresses& addresses,
                               std::function<void()> on_update) = 0;
  // The node stops. It stays a member, so that a restart moves no data.
  virtual Status deregister(Yield& yield) = 0;
  // A linearizable read of the record. Its epoch is 0 if there is none.
  virtual Result<hash_ring::Record> get_nodes(Yield& yield) = 0;
  // Stores the record if it is of the same ring and the next epoch, atomically. Errors: kExists
  // when it is not; kRefused when nothing was stored; otherwise the outcome is unknown.
  virtual Status propose(Yield& yield, const hash_ring::Record& next) = 0;
};

struct Parts {
  std::unique_ptr<Storage> storage;
  std::unique_ptr<Carrier> carrier;
  std::unique_ptr<Controller> controller;  // may be null
  std::unique_ptr<Discovery> discovery;    // null: the founders are the members for ever
};

// The default Carrier: the messages between nodes of nodes/world.
class MessageCarrier : public Carrier {
 public:
  explicit MessageCarrier(Transport& transport) : transport_(transport) {}
  void set_addresses(NodeId /*node*/, const hash_ring::Addresses& /*addresses*/) override {}
  void send(NodeId to, MessageLabel label, Bytes message) override {
    transport_.send(to, label, std::move(message));
  }

 private:
  Transport& transport_;
};

}  // namespace plumbline::ring
