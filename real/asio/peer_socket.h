#pragma once

#include <memory>
#include <span>

#include "nodes/base/unique_function.h"
#include "real/asio/cipher.h"
#include "real/asio/endpoints.h"

namespace plumbline::real {

// A connection between two nodes, plain or encrypted, with one operation at a time. Buffers must
// live until `done` is called, which may happen before the call returns. An error has a detail only
// if encryption has failed.
class PeerSocket : public std::enable_shared_from_this<PeerSocket> {
 public:
  using Done = UniqueFunction<void(const Status&)>;
  using Got = UniqueFunction<void(const Result<std::size_t>&)>;

  // `cipher` is null for a plain connection. REQUIRES: made by std::make_shared.
  PeerSocket(Tcp::socket socket, std::unique_ptr<Cipher> cipher)
      : socket_(std::move(socket)), cipher_(std::move(cipher)) {}

  // The first operation.
  void shake_hands(Done done);
  // The end of the connection is an error.
  void read_some(std::span<char> into, Got got);
  void read_all(std::span<char> into, Done done);
  void write(Bytes bytes, Done done);
  void close();

  Tcp::socket& tcp() { return socket_; }
  // For a new owner of the connection, who takes the socket as well.
  std::unique_ptr<Cipher> release_cipher() { return std::move(cipher_); }

 private:
  void send(Bytes bytes, Done done);
  // Passes bytes from the socket to the cipher.
  void receive(Done done);

  Tcp::socket socket_;
  std::unique_ptr<Cipher> cipher_;
  Bytes encrypted_;         // space for what arrives
  bool has_begun_ = false;  // bytes were sent or received
};

}  // namespace plumbline::real
