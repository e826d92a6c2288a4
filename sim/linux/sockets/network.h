#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <utility>

#include "sim/linux/protocol/socket_notes.h"
#include "sim/linux/sockets/socket_end.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {

struct IpSocket;

// A datagram, or a connection that waits for accept().
struct Arrival {
  Endpoint source;
  std::string bytes = {};
  IpSocket* connection = nullptr;
};

// A socket of TCP, UDP or netlink.
struct IpSocket {
  enum State { kFresh, kListening, kConnecting, kConnected, kOver };

  bool is_tcp() const { return type == SOCK_STREAM; }
  // In ip_options.cc, which has the defaults.
  int option(int level, int name) const;
  bool wants_errors_from(Ip ip) const;  // by IP_RECVERR or IPV6_RECVERR

  std::uint64_t id = 0;
  int family = 0;
  int type = 0;
  State state = kFresh;
  SocketEnd end;
  Endpoint local, peer;
  bool chose_source = false;                   // connect() did, and not bind()
  bool chose_port = false;                     // the program has asked for any
  std::map<std::pair<int, int>, int> options;  // by level and name
  linger lingers{};
  int error = 0;  // that the program has not yet seen
  std::list<Arrival> queue;
  std::size_t tokens = 0;  // bytes in the program's socket, which make it readable
  std::size_t backlog = 0;

  // Of a connection.
  bool is_connect_pending = false;  // no connect() has returned its outcome yet
  bool is_paired = false;  // by accept() or a connect() that has succeeded; it stays so when over
  std::string inbox;       // what the kernel has no room for
  std::size_t unsent = 0;  // bytes in the simulator's buffer
  std::uint64_t written = 0;       // the end of the stream counts as one byte, as in TCP
  std::uint64_t acknowledged = 0;  // of those, by the peer
  bool has_finished = false;       // it writes no more
  bool peer_has_finished = false;  // for UDP: the program has shut down its reading
  bool has_finished_first = false;
  bool is_closed = false;
  bool has_failed = false;
};

// The IP sockets of one incarnation of a host, and what the simulator's notes do to them.
//
// A program that asks for an IP socket gets a Unix socket, whose other end is IpSocket::end. So no
// packet can leave the run, and the kernel still does polls, dup, fork and close. A datagram or a
// connection that waits for accept() stays in IpSocket::queue. A *token* is a byte that this class
// writes to the Unix socket, so that the kernel reports it as readable.
//
//                listen()
//     kFresh -------------> kListening --------------------------+
//        | connect()                                             v
//        +--------> kConnecting ------> kConnected ----------> kOver
//                                           ^      both sides have finished,
//                         the note Accepted |      a reset, or a failure
//
// A close or a failure leads to kOver from any state. Sockets of UDP and netlink are kFresh until
// then.
//
// Order of calls
//  1. take() for each note, at the start of a step.
//  2. For socket(): create(), then attach(). A connection that arrives is attached by accept().
//  3. poll() when no thread can run, and before a port is looked up. Only this finds a close().
//  4. close_all(), after the processes of the host have been killed.
//
// Invariants
//  1. A socket with a queue has a token if the queue has an entry or an error is unread. Each
//     arrival adds a token and no removal does, so EPOLLET reports what Linux does.
//  2. A socket is in `active_` until its state is kOver. Only these hold a port or take notes.
//  3. No id is used twice: this class gives even ones, and the simulator odd ones.
//  4. acknowledged <= written, and the simulator takes no more bytes than are `unsent`.
class Network {
 public:
  explicit Network(Host& host) : host_(host) { listener_.listen(); }

  Ip ip() const { return ip_of_node(host_.node, host_.layouts); }
  bool is_own(Ip address) const { return address == ip() || is_loopback(address); }
  const std::map<std::uint64_t, IpSocket*>& active() const { return active_; }
  IpSocket& create(int family, int type);
  // Joins the socket to a new Unix socket of the thread.
  void attach(IpSocket& socket, const Thread& thread, int descriptor);
  IpSocket* find(const Thread& thread, int descriptor) const;

  // These throw CallError. Port 0 stands for a free one.
  void bind(IpSocket& socket, Endpoint local);
  void check_unique(const IpSocket& socket, Endpoint from, Endpoint to) const;
  void check_time_waits(const IpSocket& socket, Endpoint local) const;
  void listen(IpSocket& socket, std::size_t backlog);
  // Binds the socket if it has no port, and returns the source and the destination of its packets.
  std::pair<Endpoint, Endpoint> route(IpSocket& socket, Endpoint to);

  template <class SocketNote>
  void send(const SocketNote& note) {
    host_.notes.push_back(socket_note::ToSimulator::encode(note));
  }
  // The node that receives what is sent to `to`, or 0.
  std::int64_t node_at(Endpoint to) const;
  void send_datagram(socket_note::Datagram datagram);
  void send_timeouts(const IpSocket& socket);
  void enqueue(IpSocket& socket, Arrival arrival);
  void dequeue(IpSocket& socket, int theirs);
  // After the program has taken an entry or an error.
  static void drop_tokens(IpSocket& socket, int theirs);
  void finish(IpSocket& socket);
  void abort(IpSocket& socket, int error = 0);

  void take(const Note& note);
  // Finds the sockets that the program has closed, or has made room in.
  void poll();
  // After the kill of all processes.
  void close_all();
  void follow_fork(const Renumbering& numbers) {
    change_keys(by_inode_, std::bind_front(&Renumbering::socket, &numbers));
  }

 private:
  IpSocket& add(std::uint64_t id, int family, int type);
  bool is_in_use(const IpSocket& socket, Endpoint local, bool may_share) const;
  IpSocket* receiver_of(int type, Endpoint from, Endpoint to) const;
  void on(const socket_note::Accepted& accepted);
  void on(const socket_note::Datagram& datagram);
  // A note about a connection may cross the note that has ended it.
  void on(const auto& note) {
    if (active_.contains(note.socket)) on(*active_.at(note.socket), note);
  }
  void on(IpSocket& socket, const socket_note::Connected& connected);
  void on(IpSocket& socket, const socket_note::Acknowledged& acknowledged);
  void on(IpSocket& socket, const socket_note::Taken& taken);
  void on(IpSocket& socket, const socket_note::Payload& payload);
  void on(IpSocket& socket, const socket_note::Finish& finish);
  void on(IpSocket& socket, const socket_note::Failed& failed);
  void on_close(IpSocket& socket, bool has_unread);
  void flush(IpSocket& socket);
  void add_token(IpSocket& socket);
  void begin_time_wait(const IpSocket& socket);
  void announce(const IpSocket& listener);
  void retire(IpSocket& socket, int error = 0);
  void wake() { host_.program.scheduler.wake({Event::kFiles}); }

  Host& host_;
  SocketEnd listener_;
  // All stay until the host ends, because the close of a socket that is over cannot be seen.
  std::list<IpSocket> sockets_;
  std::map<ino_t, IpSocket*> by_inode_;
  std::map<std::uint64_t, IpSocket*> active_;  // by id: those that are not over
  std::uint64_t last_id_ = 0;
};

}  // namespace plumbline::supervisor
