#include "nodes/service/startup/introductions.h"

#include <algorithm>

#include "nodes/base/host.h"
#include "nodes/world/address.h"

namespace plumbline::startup {
namespace {

// The first byte of a PeerMessage with a client_address: field 4, with a length.
constexpr char kTag = 4 << 3 | 2;
// Before the address of a node with TLS.
constexpr BytesView kTlsScheme = "https://";
// Further pings count as failed.
constexpr int kUnansweredPingsMax = 4;
constexpr Duration kIntroduceEvery = milliseconds(500);

}  // namespace

void Introductions::set_receiver(Receiver receiver) {
  inner_.set_receiver(
      [this, receiver = std::move(receiver)](NodeId from, BytesView payload) mutable {
        if (payload.starts_with(kTag)) return learn(from, payload);
        if (origin_.origin().listed() != 0) welcome(from);
        if (origin_.admit(from, payload)) receiver(from, payload);
      });
}

void Introductions::complete(replica::ReplicaOptions& options) {
  options.nodes = [this] { return nodes(); };
  options.greeted = [this] { return finder_.greeted(); };
  options.origin = [this] { return origin_.origin(); };
  options.refusal = [this] { return origin_.refusal(); };
  options.hold = [this] { return origin_.hold(); };
  options.describe = [this, more = options.describe](wire::Status& status) {
    origin_.describe(status);
    if (more) more(status);
  };
}

void Introductions::follow(replica::Group& group) {
  group_ = &group;
  finder_.follow(group);
  origin_.follow(group);
}

void Introductions::begin(const Address& address, bool has_tls, CountPing count_ping) {
  known_[world_.self] = {address, has_tls};
  count_ping_ = std::move(count_ping);
  world_.tasks.spawn("look for double", [this](Yield& yield) { finder_.halt_if_clone(yield); });
  introduce();
}

// A message may be lost, and a peer may start later.
void Introductions::introduce() {
  finder_.tick();
  origin_.tick();
  for (const auto& [node, address] : finder_.book()) send_to(node);
  world_.tasks.call_at(world_.clock.now() + kIntroduceEvery, [this] { introduce(); });
}

void Introductions::learn(NodeId from, BytesView payload) {
  wire::PeerMessage message;
  if (!message.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) return;
  const BytesView text = message.client_address();
  const bool has_tls = text.starts_with(kTlsScheme);
  const auto address = parse_address(text.substr(has_tls ? kTlsScheme.size() : 0));
  const raft::GroupIdentity store(message.group_identity());
  origin_.receive(from, store, message.origin(), message.rival());
  finder_.receive({from, ReplicaId(message.replica()), store, message.peer_address()});
  for (const wire::NodeAddresses& one : message.moved())
    finder_.receive_moved(NodeId(one.node()), one.for_nodes(), store);
  // Clients must not be led to a node of another store, or to a second process with this number.
  const auto listed = finder_.book().find(from);
  const bool is_elsewhere = known_.contains(from) && listed != finder_.book().end() &&
                            known_.at(from).for_nodes == text_of(listed->second) &&
                            known_.at(from).for_nodes != message.peer_address();
  if (address && !is_elsewhere && !group_->is_other_store(store.value))
    known_[from] = {*address, has_tls, message.peer_address(), store};
  if (message.has_pong()) unanswered_.erase(from);
  if (message.has_pong() && count_ping_ && message.pong() >= 0)
    count_ping_(from, world_.clock.now() - Instant{message.pong()});
  if (!message.has_ping() || !known_.contains(world_.self)) return;
  wire::PeerMessage answer;
  answer.set_pong(message.ping());
  send_own(from, answer);
}

// A new cluster counts its members by their addresses, and should serve as soon as they vote.
void Introductions::welcome(NodeId peer) {
  if (known_.contains(world_.self) && welcomed_.insert(peer).second) send_to(peer);
}

void Introductions::send_to(NodeId peer) {
  if (peer == world_.self) return;
  wire::PeerMessage message;
  if (count_ping_) {
    message.set_ping(world_.clock.now().ns);
    if (unanswered_[peer] == kUnansweredPingsMax) count_ping_(peer, std::nullopt);
    unanswered_[peer] = std::min(unanswered_[peer] + 1, kUnansweredPingsMax);
  }
  send_own(peer, message);
}

void Introductions::send_own(NodeId peer, wire::PeerMessage message) {
  const Known& own = known_.at(world_.self);
  message.set_client_address(Bytes(own.has_tls ? kTlsScheme : "") + text_of(own.address));
  message.mutable_stamp();  // without it, 0.6.0 would avoid this node's peer port
  const PeerFinder::Announcement announced = finder_.own();
  message.set_replica(announced.replica.value);
  message.set_group_identity(announced.identity.value);
  message.set_peer_address(announced.address);
  // Without an identity, the origin is that of a store which the first members are to found.
  if (announced.identity || !group_->options().join) *message.mutable_origin() = origin_.origin();
  message.set_rival(origin_.own_rival());
  for (const auto& [node, address] : finder_.moved()) {
    wire::NodeAddresses& moved = *message.add_moved();
    moved.set_node(node.value);
    moved.set_for_nodes(address);
  }
  inner_.send(peer, {.kind = "introduction"}, message.SerializeAsString());
}

std::map<NodeId, replica::NodeAddresses> Introductions::nodes() {
  std::map<NodeId, replica::NodeAddresses> all;
  for (const auto& [node, for_nodes] : finder_.book()) {
    all[node].for_nodes = text_of(for_nodes);
    if (!known_.contains(node) || group_->is_other_store(known_.at(node).store.value)) continue;
    Address for_clients = known_.at(node).address;
    if (is_any_host(for_clients.host)) for_clients.host = for_nodes.host;
    all[node].for_clients = text_of(for_clients);
  }
  return all;
}

}  // namespace plumbline::startup
