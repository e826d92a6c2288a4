#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "nodes/trace/trace.h"
#include "nodes/world/notice.h"
#include "nodes/world/streams.h"
#include "nodes/world/transport.h"
#include "real/asio/cipher.h"
#include "real/asio/life.h"

namespace plumbline::real {

class PeerSocket;
class TransportCore;

struct TransportOptions {
  NodeId self;
  Incarnation incarnation;
  std::uint64_t cluster = 0;                // nodes of different clusters refuse each other
  std::optional<Address> listen;            // where peers reach this node; none: it only sends
  std::map<NodeId, Address> book;           // whom to dial, from the start on
  std::size_t queue_bytes_max = 16u << 20;  // per peer; what would go beyond is dropped
  std::uint64_t seed = 0;                   // of the jitter between attempts
  // Called when a connection to a peer is made or lost, when there is none for some seconds, and
  // once for each node that has a wrong number, address or cluster. May be absent.
  TakeNotice notice;
  std::shared_ptr<Ciphers> ciphers;  // null: connections are plain
  // Take the connections on which other nodes act as clients. Absent or false: they are refused.
  std::function<bool()> takes_streams;
  std::function<void(PeerSocket& socket)> take_stream;
  // The identity of this node's store, for its hellos; zero: it has none yet. May be absent.
  std::function<std::uint64_t()> store = {};
  // Called for each hello of a peer, in either direction. May be absent.
  std::function<void(NodeId peer, bool has_store)> greeted = {};
  // Called when a peer calls or answers, and TLS then fails. May be absent.
  std::function<void()> handshake_failed = {};
  std::string kind = {};  // of store; nodes of different kinds refuse each other. May be empty
};

// Messages between nodes over TCP, one connection for each direction of each pair.
//
// A message is dropped when its peer is not connected: were it kept for the next connection, it
// could reach a later incarnation than the one it was meant for. So every peer in the book is
// dialled from the start and again after each loss, and a peer that dials us is dialled back at
// once.
class AsioTransport : public Transport {
 public:
  // Errors: kExists when the listening port is taken, kInvalid for an address that is not this
  // machine's.
  static Result<std::unique_ptr<AsioTransport>> open(TransportOptions options,
                                                     std::shared_ptr<Life> life,
                                                     trace::Sink& trace);
  ~AsioTransport() override;

  void send(NodeId to, MessageLabel label, Bytes payload) override;
  void set_receiver(Receiver receiver) override;
  void set_close_handler(CloseHandler handler) override;

  // Where it listens, with the port that the kernel chose. REQUIRES: options.listen.
  Address address() const;
  // Adds a peer or moves it to another address.
  void set_peer(NodeId peer, const Address& address);
  // Closes the connection to a peer, and dials it no more.
  void remove_peer(NodeId peer);
  bool connected(NodeId peer) const;
  // Nothing if it is not in the book.
  std::optional<Address> address_of(NodeId peer) const;
  const TransportOptions& options() const;
  // Calls `address` until the result is destroyed. The result tells whether another process with
  // the number and cluster of this node has answered there.
  UniqueFunction<bool()> look_for_double(const Address& address);
  // Breaks all connections and delivers nothing more. Called when the node ends.
  void close();

 private:
  explicit AsioTransport(std::shared_ptr<TransportCore> core);
  std::shared_ptr<TransportCore> core_;
};

}  // namespace plumbline::real
