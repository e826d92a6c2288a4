#include "real/asio/transport.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "nodes/base/assert.h"
#include "real/asio/transport_core.h"

namespace plumbline::real {

namespace {

constexpr trace::Kind kCrowdedOut{
    "asio.crowded_out", "closes the oldest connection without a hello to accept a new one"};

// More than there are peers that dial at the same moment, and far fewer than the descriptors that
// are kept free of clients: whoever connects and says nothing must not take those of the log.
constexpr std::size_t kStrangersMax = 16;
// Of one peer. The older one may be what is left of a lost connection. But if two processes have
// the number of the peer by mistake, they must not end each other's connections again and again.
constexpr std::size_t kConnectionsPerPeerMax = 2;
constexpr std::size_t kRefusalsMax = 100;

}  // namespace

Status TransportCore::listen() {
  if (!options_.listen) return {};
  auto acceptors = Acceptors::listen(life_->loop(), *options_.listen);
  if (!acceptors) return acceptors.error();
  acceptors_ = std::move(*acceptors);
  return {};
}

void TransportCore::start() {
  for (const auto& [peer, address] : options_.book) set_peer(peer, address);
  if (acceptors_) accept_next();
}

void TransportCore::accept_next() {
  if (closed_) return;
  auto socket = acceptors_->accept();
  if (socket && socket->has_value()) take_in(std::move(**socket));
  acceptors_->wait([core = shared_from_this()] { core->accept_next(); });
}

void TransportCore::take_in(Tcp::socket socket) {
  if (strangers_.size() == kStrangersMax) {
    trace_.emit(kCrowdedOut);
    strangers_.front()->close();
    strangers_.pop_front();
  }
  strangers_.push_back(std::make_shared<Incoming>(*this, std::move(socket)));
  strangers_.back()->start();
}

// Only the end of the connection on which a peer sends is reported, because it comes after the
// peer's last message. The end of a connection that the peer has replaced means nothing.
void TransportCore::forget(const std::shared_ptr<Incoming>& connection) {
  std::erase(strangers_, connection);
  NodeId lost;
  for (auto& [peer, connections] : senders_) {
    if (!connections.empty() && connections.back() == connection) lost = peer;
    std::erase(connections, connection);
  }
  if (lost && life_->alive() && close_handler_) close_handler_(lost);
}

void TransportCore::send(NodeId to, BytesView payload) {
  if (closed_ || !life_->alive()) return;
  const auto found = links_.find(to);
  if (found != links_.end()) found->second->send(payload);
}

void TransportCore::deliver(NodeId from, BytesView payload) {
  if (!closed_ && life_->alive() && receiver_) receiver_(from, payload);
}

void TransportCore::tell_refusal(const std::string& what) {
  if (!options_.notice || refusals_.size() == kRefusalsMax) return;
  if (refusals_.insert(what).second) options_.notice({.text = what});
}

void TransportCore::heard_of(NodeId peer, const std::shared_ptr<Incoming>& connection) {
  std::erase(strangers_, connection);
  std::deque<std::shared_ptr<Incoming>>& connections = senders_[peer];
  connections.push_back(connection);
  if (connections.size() > kConnectionsPerPeerMax) {
    connections.front()->close();
    connections.pop_front();
  }
  const auto found = links_.find(peer);
  if (found != links_.end()) found->second->dial_now_if_waiting();
}

void TransportCore::set_peer(NodeId peer, const Address& address) {
  if (closed_ || peer == options_.self) return;
  auto& link = links_[peer];
  if (link != nullptr) return link->move_to(address);
  link = std::make_shared<PeerLink>(options_, life_, trace_, peer, address);
  link->dial();
}

void TransportCore::remove_peer(NodeId peer) {
  if (const auto link = links_.extract(peer)) link.mapped()->close();
}

bool TransportCore::connected(NodeId peer) const {
  const auto found = links_.find(peer);
  return found != links_.end() && found->second->connected();
}

std::optional<Address> TransportCore::address_of(NodeId peer) const {
  const auto found = links_.find(peer);
  return found == links_.end() ? std::nullopt : std::optional(found->second->address());
}

// The address may be another name of this process, which then receives its own hello.
UniqueFunction<bool()> TransportCore::look_for_double(const Address& address) {
  struct Call {
    ~Call() { link->close(); }
    std::shared_ptr<PeerLink> link;
  };
  const auto has_answered = std::make_shared<bool>(false);
  double_options_ = options_;
  double_options_.notice = {};
  double_options_.handshake_failed = {};
  double_options_.greeted = [has_answered](NodeId, bool) { *has_answered = true; };
  was_called_as_itself_ = false;
  auto call = std::make_unique<Call>();
  call->link = std::make_shared<PeerLink>(double_options_, life_, trace_, options_.self, address);
  call->link->dial();
  return [core = shared_from_this(), has_answered, call = std::move(call)] {
    return *has_answered && !core->was_called_as_itself_;
  };
}

Address TransportCore::address() const {
  PLUMB_ASSERT(acceptors_ != nullptr);
  return acceptors_->address();
}

void TransportCore::close() {
  if (closed_) return;
  closed_ = true;
  if (acceptors_) acceptors_->close();
  for (const auto& [peer, link] : links_) link->close();
  for (const auto& connection : strangers_) connection->close();
  for (const auto& [peer, connections] : senders_) {
    for (const auto& connection : connections) connection->close();
  }
  links_.clear();
  strangers_.clear();
  senders_.clear();
  receiver_ = {};
  close_handler_ = {};
}

AsioTransport::AsioTransport(std::shared_ptr<TransportCore> core) : core_(std::move(core)) {}

AsioTransport::~AsioTransport() { core_->close(); }

Result<std::unique_ptr<AsioTransport>> AsioTransport::open(TransportOptions options,
                                                           std::shared_ptr<Life> life,
                                                           trace::Sink& trace) {
  auto core = std::make_shared<TransportCore>(std::move(options), std::move(life), trace);
  if (Status listening = core->listen(); !listening) return listening.error();
  core->start();
  return std::unique_ptr<AsioTransport>(new AsioTransport(std::move(core)));
}

// A message to oneself takes the loop, not the wire.
void AsioTransport::send(NodeId to, MessageLabel, Bytes payload) {
  if (to != core_->options().self) return core_->send(to, payload);
  boost::asio::post(core_->life().loop(), [core = core_, to, payload = std::move(payload)] {
    core->deliver(to, payload);
  });
}

void AsioTransport::set_receiver(Receiver receiver) { core_->set_receiver(std::move(receiver)); }
void AsioTransport::set_close_handler(CloseHandler handler) {
  core_->set_close_handler(std::move(handler));
}
Address AsioTransport::address() const { return core_->address(); }
void AsioTransport::set_peer(NodeId peer, const Address& address) {
  core_->set_peer(peer, address);
}
void AsioTransport::remove_peer(NodeId peer) { core_->remove_peer(peer); }
bool AsioTransport::connected(NodeId peer) const { return core_->connected(peer); }
std::optional<Address> AsioTransport::address_of(NodeId peer) const {
  return core_->address_of(peer);
}
const TransportOptions& AsioTransport::options() const { return core_->options(); }
UniqueFunction<bool()> AsioTransport::look_for_double(const Address& address) {
  return core_->look_for_double(address);
}
void AsioTransport::close() { core_->close(); }

}  // namespace plumbline::real
