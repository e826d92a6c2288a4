#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/base/unique_function.h"
#include "nodes/world/streams.h"

// What this module needs of TLS. `real/tls` implements it, so that a program without TLS does not
// link OpenSSL.
namespace plumbline::real {

// One end of an encrypted connection, without I/O. After an error each call returns that error,
// whose detail is a reason for the operator.
class Cipher {
 public:
  virtual ~Cipher() = default;

  // Takes bytes that have arrived.
  virtual void receive(BytesView bytes) = 0;
  // The bytes that must be sent. Each of the calls below may add some, also if it fails.
  virtual Bytes take_output() = 0;

  // Continues the handshake. False: more bytes must arrive first.
  virtual Result<bool> shake_hands() = 0;

  // The others REQUIRE a complete handshake.
  // Nothing: more bytes must arrive first. 0: the peer has finished writing.
  virtual Result<std::optional<std::size_t>> read(std::span<char> into) = 0;
  virtual Status write(BytesView bytes) = 0;
  virtual void finish_writing() = 0;
  // See CertifiedStream.
  virtual std::string peer_name() const = 0;
  // Reads and writes fail once the peer's certificate is revoked. `call`, which may be absent, lets
  // a silent connection end then too. Both this and `call` run on the node's loop.
  virtual void on_revoked(UniqueFunction<void()> /*call*/) {}
};

// Makes the ciphers of one kind of connection.
class Ciphers {
 public:
  enum class Side : bool { kAccepting, kConnecting };

  virtual ~Ciphers() = default;
  virtual std::unique_ptr<Cipher> accept() = 0;
  // The server's certificate must name `host`.
  virtual std::unique_ptr<Cipher> connect(const std::string& host) = 0;
  // A connection with `peer` has failed, and `reason` says why.
  virtual void report(Side side, const Address& peer, const std::string& reason) = 0;
};

// Which connections of a node are encrypted. Null: none of that kind.
struct Encryption {
  std::shared_ptr<Ciphers> clients;      // accepted by its listeners
  std::vector<Address> plain_listeners;  // except for those that listen here
  std::shared_ptr<Ciphers> peers;        // from and to other nodes
  std::shared_ptr<Ciphers> servers;      // made through AsioWorld::tls_world()
};

inline constexpr char kRevoked[] = "its certificate is revoked";
// Reasons for report() that no cipher can know.
inline constexpr char kHandshakeStalls[] = "the handshake has not ended in time";
inline constexpr char kHandshakeBreaks[] =
    "the other side has closed the connection in the handshake";

}  // namespace plumbline::real
