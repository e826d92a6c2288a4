#pragma once

#include <array>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <optional>

#include "real/asio/endpoints.h"
#include "real/asio/peer_socket.h"
#include "real/asio/transport_format.h"

namespace plumbline::real {

class TransportCore;

// A connection on which one peer sends to us. Whatever is not a hello to us followed by whole
// frames closes it.
class Incoming : public std::enable_shared_from_this<Incoming> {
 public:
  // `core` is used only until close().
  Incoming(TransportCore& core, Tcp::socket socket);

  void start();
  void close();

 private:
  void await_hello();
  void greeted(BytesView bytes);
  void answer(const Hello& hello, bool accepted);
  void hand_over();
  void read();
  void arrived(std::size_t bytes);
  void deliver(BytesView frame);
  void fail(const std::string& reason);
  void end();

  TransportCore& core_;
  const Address peer_;
  const std::shared_ptr<PeerSocket> socket_;
  boost::asio::steady_timer limit_;
  std::array<char, kHelloBytes> hello_bytes_{};
  NodeId from_;
  std::optional<std::string> old_release_;  // see find_old_release()
  FrameReader frames_;
  bool closed_ = false;
};

}  // namespace plumbline::real
