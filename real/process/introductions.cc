#include "real/process/introductions.h"

#include <algorithm>

#include "nodes/base/host.h"
#include "real/asio/address.h"

namespace plumbline::process {
namespace {

// The first byte of a PeerMessage with a client_address: field 4, with a length.
constexpr char kTag = 4 << 3 | 2;
// Before the address of a node with TLS. Releases without TLS ignore such an address.
constexpr BytesView kTlsScheme = "https://";
// Further pings count as failed.
constexpr int kUnansweredPingsMax = 4;

}  // namespace

void Introductions::set_receiver(Receiver receiver) {
  inner_.set_receiver(
      [this, receiver = std::move(receiver)](NodeId from, BytesView payload) mutable {
        if (payload.starts_with(kTag)) return learn(from, payload);
        receiver(from, payload);
      });
}

void Introductions::learn(NodeId from, BytesView payload) {
  wire::PeerMessage message;
  if (!message.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) return;
  const BytesView text = message.client_address();
  const bool has_tls = text.starts_with(kTlsScheme);
  const auto address = real::parse_address(text.substr(has_tls ? kTlsScheme.size() : 0));
  if (address) known_[from] = {*address, has_tls, !message.has_stamp()};
  if (finder_ != nullptr) {
    finder_->receive({from, ReplicaId(message.replica()),
                      raft::GroupIdentity(message.group_identity()), message.peer_address()});
  }
  // A node of 0.2.0 answers no ping, so its introductions count as answers.
  if (message.has_pong() || !message.has_stamp()) unanswered_.erase(from);
  if (message.has_pong() && meters_ != nullptr && message.pong() >= 0)
    meters_->count_ping(from, clock_->now() - Instant{message.pong()});
  if (!message.has_ping() || !known_.contains(self_)) return;
  wire::PeerMessage answer;
  answer.set_pong(message.ping());
  send_own(from, answer);
}

void Introductions::send_to(NodeId peer) {
  if (peer == self_) return;
  wire::PeerMessage message;
  if (meters_ != nullptr) {
    message.set_ping(clock_->now().ns);
    if (unanswered_[peer] == kUnansweredPingsMax) meters_->count_ping(peer, std::nullopt);
    unanswered_[peer] = std::min(unanswered_[peer] + 1, kUnansweredPingsMax);
  }
  send_own(peer, message);
}

void Introductions::send_own(NodeId peer, wire::PeerMessage message) {
  const Known& own = known_.at(self_);
  message.set_client_address(Bytes(own.has_tls ? kTlsScheme : "") + real::text_of(own.address));
  message.mutable_stamp();  // its presence distinguishes this node from one of 0.2.0
  if (finder_ != nullptr) {
    const PeerFinder::Announcement announced = finder_->own();
    message.set_replica(announced.replica.value);
    message.set_group_identity(announced.identity.value);
    message.set_peer_address(announced.address);
  }
  inner_.send(peer, {.kind = "introduction"}, message.SerializeAsString());
}

std::string Introductions::client_address_of(NodeId node, const std::string& host) const {
  const auto found = known_.find(node);
  if (found == known_.end()) return {};
  Address address = found->second.address;
  if (is_any_host(address.host)) address.host = host;
  return real::text_of(address);
}

bool Introductions::is_of_earlier_release(NodeId node) const {
  const auto found = known_.find(node);
  return found != known_.end() && found->second.is_of_earlier_release;
}

std::optional<bool> Introductions::has_tls(NodeId node) const {
  const auto found = known_.find(node);
  return found == known_.end() ? std::nullopt : std::optional(found->second.has_tls);
}

}  // namespace plumbline::process
