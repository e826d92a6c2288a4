#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "nodes/world/streams.h"
#include "real/asio/cipher.h"
#include "real/asio/cipher_stream.h"
#include "real/asio/life.h"

namespace plumbline::real {

class AsioTransport;
class PeerSocket;

// TCP connections for clients, plain or encrypted.
class AsioStreams : public Streams {
 public:
  // Connections of other nodes that wait for the first listener.
  struct Arrivals {
    std::deque<std::unique_ptr<Stream>> streams;
    std::optional<fiber::Waker> waker;
  };

  AsioStreams(const std::shared_ptr<Life>& life, Tasks& tasks, const Clock& clock,
              Encryption encryption)
      : life_(life), encryption_(std::move(encryption)), handshakes_(life, tasks, clock) {}

  Result<std::unique_ptr<Listener>> listen(const Address& address) override;
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override;
  // See AsioWorld.
  Result<std::unique_ptr<Listener>> listen_aside(const Address& address, bool has_tls);
  // Errors: also kUnsupported, without Encryption::servers.
  Result<std::unique_ptr<Stream>> connect_with_tls(Yield& yield, const Address& address);
  // Plain if `ciphers` is null.
  Result<std::unique_ptr<Stream>> open(Yield& yield, const Address& address,
                                       const std::shared_ptr<Ciphers>& ciphers);

  // Knows where the other nodes are. REQUIRES: called before connect(); it outlives this.
  void set_transport(const AsioTransport& transport) { transport_ = &transport; }
  bool has_listener() const { return !arrivals_.expired(); }
  // Moves the connection of another node to the first listener.
  void take_in(PeerSocket& socket);

 private:
  Result<Tcp::socket> dial(Yield& yield, const Address& address);
  Result<std::unique_ptr<Stream>> connect_to_node(Yield& yield, NodeId node);

  std::shared_ptr<Life> life_;
  const Encryption encryption_;
  Handshakes handshakes_;
  const AsioTransport* transport_ = nullptr;
  std::weak_ptr<Arrivals> arrivals_;  // the listener owns them
};

// The same streams, whose connect() uses TLS.
class TlsConnector : public Streams {
 public:
  explicit TlsConnector(AsioStreams& inner) : inner_(inner) {}

  Result<std::unique_ptr<Listener>> listen(const Address& address) override {
    return inner_.listen(address);
  }
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override {
    return inner_.connect_with_tls(yield, address);
  }

 private:
  AsioStreams& inner_;
};

}  // namespace plumbline::real
