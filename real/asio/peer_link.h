#pragma once

#include <boost/asio/steady_timer.hpp>
#include <memory>

#include "nodes/trace/trace.h"
#include "real/asio/dialler.h"
#include "real/asio/peer_socket.h"
#include "real/asio/random.h"
#include "real/asio/transport.h"
#include "real/asio/transport_format.h"

namespace plumbline::real {

// Our connection to one peer: dials, greets, sends, and dials again when it is lost, after a pause
// that grows with each failure in a row. It dials where its peer was last known to be while the
// name is looked up again, and changes over when that tells another place. If the peer does not
// answer at one address of the name, the next attempt begins with the others. Every handler holds
// the socket that it was started with; one of an earlier attempt is ignored.
class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  // `options` and `trace` are used only until close().
  PeerLink(const TransportOptions& options, std::shared_ptr<Life> life, trace::Sink& trace,
           NodeId peer, Address address);

  void dial();
  // The peer was just heard of: no use in waiting out the pause.
  void dial_now_if_waiting();
  void move_to(const Address& address);
  void send(BytesView payload);
  bool connected() const { return state_ == State::kConnected; }
  const Address& address() const { return address_; }
  void close();

 private:
  enum class State { kPausing, kDialling, kConnected, kClosed };
  using Socket = std::shared_ptr<PeerSocket>;

  bool current(const Socket& socket) const { return socket == socket_; }
  void look_up();
  void looked_up(Result<Endpoints> found);
  void connect();
  void use(Tcp::socket connected);
  void greet(const Socket& socket);
  void await_answer(const Socket& socket);
  void answered(const Socket& socket, BytesView bytes);
  std::string describe(const boost::system::error_code& failed) const;
  void fail(const Error& failed);
  std::string describe_wrong_peer(const Hello& hello) const;
  void tell_wrong_peer(const std::string& what);
  void tell(Notice::Level level, std::string text);
  void watch_for_end(const Socket& socket);
  void flush();
  // `problem`: why an attempt has failed, if the operator does not know it yet.
  void lost(const std::string& problem = {});
  void pause();
  void drop_socket();

  const TransportOptions& options_;
  std::shared_ptr<Life> life_;
  trace::Sink& trace_;
  AsioRandom random_;
  const NodeId peer_;
  Address address_;
  Endpoints endpoints_;  // where that was when it was last found, in the order of attempts
  bool looking_up_ = false;
  State state_ = State::kPausing;
  std::shared_ptr<Dialler> dialler_;
  Socket socket_;                    // connected, but perhaps not greeted yet
  boost::asio::steady_timer timer_;  // ends a pause, or a greeting that takes too long
  std::uint64_t attempts_ = 0;       // ever, for the jitter
  int failures_ = 0;                 // in a row, for the pause
  std::string wrong_peer_;           // what the operator knows of the one that answered last
  bool is_missed_ = false;           // the operator knows that there is no connection
  Bytes queue_;
  bool writing_ = false;
  bool flush_posted_ = false;
};

}  // namespace plumbline::real
