#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "nodes/replica/replica.h"
#include "nodes/service/startup/peer_links.h"
#include "nodes/world/node_streams.h"
#include "scenarios/stores/procedures/site.h"

namespace plumbline::procedures {

// plumbd on a simulated machine. The simulator delivers messages by the number of a machine. This
// class puts connections on top: a node calls a peer at a name, which may lead nowhere or to
// another node, and it pauses between its calls as real/asio/peer_link.cc does.
class Process : public Node, protected startup::PeerLinks, private Transport, private NodeStreams {
 public:
  Process(Site& site, Machine& machine, World& world);

  // The simulator's own facts, for the judge.
  Machine& machine() const { return machine_; }
  const Unit& unit() const { return unit_; }
  bool listens() const { return node_world_.has_value(); }
  NodeId node() const { return node_world_ ? node_world_->self : NodeId(); }
  // Zero: it has none yet.
  virtual std::uint64_t store() const = 0;
  // Its store has begun with a restore, a recovery or a forced new cluster.
  virtual bool is_on_purpose() const = 0;
  virtual bool is_only_voter() const = 0;
  virtual bool counts(NodeId member) const = 0;
  virtual bool has_quorum() const = 0;
  virtual const replica::Replica* running_replica() const { return nullptr; }
  // The other cluster because of which it refuses clients; zero: it serves.
  virtual std::uint64_t rival() const { return 0; }
  // It has an address for the other's number, and that leads to the other.
  bool calls(const Process& other) const;
  // By the manual, its start during this procedure may have created a store: the command has
  // --restore, or it lists nodes that have all started empty.
  bool may_have_founded() const;
  // It has begun as an empty founder, and a member that could have told it better still runs.
  bool has_ignored_survivor() const;
  // `plumbd confirm`, beside the running node.
  void confirm();

 protected:
  // Each is called once. `run` is the first task of the process.
  void begin(std::function<Status(Yield&)> run);
  World& listen_as(NodeId node);
  void note_survivors();

  // The process that answers a call of this one; null if none does.
  Process* callee_at(const Address& peers) const;
  void exit(const Error& error);
  // Ends a command that has succeeded.
  void finish(const std::string& text);
  // Ends `plumbd init`. `found` reads the identity of the cluster in the directory; zero: none.
  Status end_init(const Result<std::uint64_t>& identity,
                  const std::function<std::uint64_t()>& found);
  TakeNotice notices();
  TakeAdvice advice();
  virtual void greeted_by(NodeId /*peer*/, bool /*has_store*/) {}
  virtual void serves_clients() {}

  void set_peer(NodeId peer, const Address& address) override;
  void remove_peer(NodeId peer) override { links_.erase(peer); }
  bool reaches(NodeId peer) const override;
  bool has_double_at(Yield& yield, const Address& address) override;

  Site& site_;
  World& world_;

 private:
  // One start of a machine.
  using Life = std::pair<NodeId, Incarnation>;
  struct Link {
    Address address;
    Instant next_call;
    Duration pause = {};
    Life peer = {};
  };

  Life life() const { return {world_.self, world_.incarnation}; }
  bool is_alive(const Life& life) const;
  void call_peers();

  void send(NodeId to, MessageLabel label, Bytes payload) override;
  void set_receiver(Receiver receiver) override;
  void set_close_handler(CloseHandler handler) override;
  Result<std::unique_ptr<Listener>> listen(const Address& address) override;
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override {
    return world_.streams.connect(yield, address);
  }
  std::optional<Address> route_to(NodeId node) const override;

  Machine& machine_;
  const Unit unit_;
  const bool is_repeat_ = machine_.is_repeating;
  std::optional<World> node_world_;
  std::map<NodeId, Link> links_;
  std::map<NodeId, NodeId> senders_;  // by machine
  std::set<Life> survivors_;
  bool must_confirm_ = false;
};

// What the machine runs now.
std::unique_ptr<Node> make_raft_process(Site& site, Machine& machine, World& world);
std::unique_ptr<Node> make_ring_process(Site& site, Machine& machine, World& world);

}  // namespace plumbline::procedures
