#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "real/asio/acceptors.h"
#include "real/asio/incoming.h"
#include "real/asio/peer_link.h"
#include "real/asio/transport.h"

namespace plumbline::real {

// The transport's parts, shared with the handlers of its acceptor.
class TransportCore : public std::enable_shared_from_this<TransportCore> {
 public:
  TransportCore(TransportOptions options, std::shared_ptr<Life> life, trace::Sink& trace)
      : options_(std::move(options)), life_(std::move(life)), trace_(trace) {}

  Status listen();
  void start();
  void send(NodeId to, BytesView payload);
  void set_receiver(Transport::Receiver receiver) { receiver_ = std::move(receiver); }
  void set_close_handler(Transport::CloseHandler handler) { close_handler_ = std::move(handler); }
  void set_peer(NodeId peer, const Address& address);
  void remove_peer(NodeId peer);
  bool connected(NodeId peer) const;
  std::optional<Address> address_of(NodeId peer) const;
  Address address() const;
  void close();
  UniqueFunction<bool()> look_for_double(const Address& address);

  // For incoming connections.
  const TransportOptions& options() const { return options_; }
  trace::Sink& trace() { return trace_; }
  Life& life() { return *life_; }
  void deliver(NodeId from, BytesView payload);
  void note_own_number() { was_called_as_itself_ = true; }
  void note_failed_handshake() const {
    if (options_.handshake_failed) options_.handshake_failed();
  }
  // Once: peers try again and again.
  void tell_refusal(const std::string& what);
  // `connection` has turned out to be that of `peer`, and may end an older one.
  void heard_of(NodeId peer, const std::shared_ptr<Incoming>& connection);
  void forget(const std::shared_ptr<Incoming>& connection);

 private:
  void accept_next();
  void take_in(Tcp::socket socket);

  const TransportOptions options_;
  std::shared_ptr<Life> life_;
  trace::Sink& trace_;
  Transport::Receiver receiver_;
  Transport::CloseHandler close_handler_;
  std::unique_ptr<Acceptors> acceptors_;  // null: it only sends
  std::map<NodeId, std::shared_ptr<PeerLink>> links_;
  std::deque<std::shared_ptr<Incoming>> strangers_;  // have not said hello; the oldest is in front
  std::map<NodeId, std::deque<std::shared_ptr<Incoming>>> senders_;  // the oldest is in front
  std::set<std::string> refusals_;                                   // that the operator knows
  bool closed_ = false;
  TransportOptions double_options_;
  bool was_called_as_itself_ = false;
};

}  // namespace plumbline::real
