#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "nodes/service/startup/origin_keeper.h"
#include "nodes/service/startup/peer_finder.h"

namespace plumbline::startup {

// The Transport of a member of a Raft store. Beside the node's own messages, it carries twice a
// second where the node listens for clients and for peers, and how its store has begun. So a client
// that knows one server can ask it for all others. These messages also serve as pings.
class Introductions : public Transport {
 public:
  // Without a time, the ping has failed.
  using CountPing = std::function<void(NodeId peer, std::optional<Duration> round_trip)>;

  // The references outlive this. `origin` comes from prepare_start().
  Introductions(World& world, Transport& inner, PeerFinder& finder, wire::OriginFile origin)
      : world_(world), inner_(inner), finder_(finder), origin_(world, std::move(origin)) {}

  void send(NodeId to, MessageLabel label, Bytes payload) override {
    inner_.send(to, label, std::move(payload));
  }
  void set_receiver(Receiver receiver) override;
  void set_close_handler(CloseHandler handler) override {
    inner_.set_close_handler(std::move(handler));
  }

  // The steps of a start, in this order. The node is made with the completed options.
  void complete(replica::ReplicaOptions& options);
  void follow(replica::Group& group);
  // When the node listens for clients at `address`.
  void begin(const Address& address, bool has_tls, CountPing count_ping = {});

 private:
  struct Known {
    Address address;
    bool has_tls = false;
    std::string for_nodes = {};
    raft::GroupIdentity store = {};
  };

  void introduce();
  void welcome(NodeId peer);
  void send_to(NodeId peer);
  void send_own(NodeId peer, wire::PeerMessage message);
  void learn(NodeId from, BytesView payload);
  std::map<NodeId, replica::NodeAddresses> nodes();

  World& world_;
  Transport& inner_;
  PeerFinder& finder_;
  OriginKeeper origin_;
  const replica::Group* group_ = nullptr;
  std::map<NodeId, Known> known_;
  CountPing count_ping_;
  std::map<NodeId, int> unanswered_;  // pings in a row
  std::set<NodeId> welcomed_;
};

}  // namespace plumbline::startup
