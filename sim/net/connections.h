#pragma once

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "nodes/fiber/fiber.h"
#include "nodes/world/streams.h"
#include "sim/attempts.h"
#include "sim/engine.h"
#include "sim/net/net.h"

namespace plumbline::sim {

struct Machine;
class SimListener;

// The addresses of a connection that a socket has opened (sim/linux/hosts). Otherwise zeros.
struct Route {
  std::int64_t source = 0;
  std::int64_t destination = 0;
};

// The Streams of each simulated node.
class RoutedStreams : public Streams {
 public:
  virtual Result<std::unique_ptr<Stream>> connect_on(Yield& yield, const Address& address,
                                                     Route route) = 0;
};

// One end of a connection.
struct ConnectionEnd {
  enum class Death { kNone, kProcess, kPower };

  Owner owner;
  Death death = Death::kNone;  // of its node, if that broke it
  bool attached = false;       // some Stream, or a listener's queue, holds it
  bool broken = false;         // reset, or its node died
  bool finished = false;       // this end wrote its last byte
  bool peer_finished = false;
  Bytes inbox;  // arrived and not yet read, from `read_position` on
  std::size_t read_position = 0;
  std::uint64_t sent = 0;  // bytes since the beginning: the place that names a chunk's decisions
  std::uint64_t outstanding = 0;  // sent, and not known to have been read
  std::uint64_t freed = 0;        // read, and not yet told to the other end
  TrueTime last_arrival;          // of what this end sent: a later packet never arrives earlier
  fiber::Waker reader;
  std::deque<fiber::Waker> writers;
  bool has_waited = false;  // `reader` has not read since

  // The end of a host's socket follows TCP more closely. The peer's kernel acknowledges its
  // packets, even while the peer is paused, and nothing tells it that the peer has lost power.
  // Invariant: acknowledged <= sequence().
  std::uint64_t sequence() const { return sent + (finished ? 1 : 0); }
  bool is_socket = false;
  std::uint64_t acknowledged = 0;
  std::uint64_t probes = 0;
  UniqueFunction<void()> on_acknowledgement;  // also for one that acknowledges nothing new
  // Set if the kill of its node has closed the socket in good order, and not with a reset.
  struct Orphan {
    Bytes unsent;            // the kernel still sends these
    std::uint64_t read = 0;  // any further byte from the peer gets a reset
  };
  std::optional<Orphan> orphan;
};

struct Connection {
  enum class State { kConnecting, kOpen, kRefused };

  explicit Connection(Key name) : identity(name) {}

  std::uint64_t number = 0;
  Key identity;  // client, its incarnation, server, port, attempt
  Route route;
  State state = State::kConnecting;
  std::array<ConnectionEnd, 2> ends;  // client, server
  std::uint64_t control_packets = 0;
};

// All listeners and connections of the simulated world. Bytes travel in chunks cut at keyed places,
// each after a keyed delay, in order; a window bounds what is under way; blocked links stall them.
// Both ends are told of a break, the far one by a packet.
class Connections {
 public:
  Connections(Engine& engine, Net& net, const std::vector<std::unique_ptr<Machine>>& machines)
      : engine_(engine), net_(net), machines_(machines) {}

  Result<std::unique_ptr<Listener>> listen(Machine& machine, const Address& address);
  Result<std::unique_ptr<Stream>> connect(Yield& yield, Machine& machine, const Address& address,
                                          Route route = {});

  // The node's incarnation ends: peers learn of it by a packet, or after a silence when the power
  // went.
  void node_died(const Machine& machine, bool silently);
  void reset_all_of(const Machine& machine);
  Machine* find(std::string_view name) const;
  std::vector<NodeId> peers_of(const Machine& machine) const;

  // -- For SimStream and SimListener.
  Result<std::size_t> read(Yield& yield, Connection& connection, int side, std::span<char> into);
  Result<std::size_t> read_or_rest(Yield& yield, Connection& connection, int side,
                                   std::span<char> into);
  Status write(Yield& yield, const std::shared_ptr<Connection>& connection, int side,
               BytesView bytes);
  // Removes from `bytes` what it has sent.
  Status write_or_rest(Yield& yield, const std::shared_ptr<Connection>& connection, int side,
                       BytesView& bytes);
  void finish_writing(const std::shared_ptr<Connection>& connection, int side);
  void reset(const std::shared_ptr<Connection>& connection, int side);
  // For a socket: asks the peer's machine to acknowledge all that was sent. The answer may be a
  // reset, and a machine without power gives none.
  void probe(const std::shared_ptr<Connection>& connection, int side);
  // The Stream is destroyed.
  void detach(const std::shared_ptr<Connection>& connection, int side);
  void close(SimListener& listener);

 private:
  using Shared = std::shared_ptr<Connection>;

  // What one end of a connection has sent since a fault began to hold it back.
  struct Backlog {
    struct Packet {
      TrueTime arrival;
      UniqueFunction<void()> arrive;
      std::uint64_t sent_in;  // the number of the event
      std::uint64_t bytes;
    };
    std::uint32_t fault = 0;
    TrueTime since;
    std::vector<Packet> packets = {};
  };

  void intercept_call(const Shared& connection);
  void release_backlog(Connection& connection, int side);
  void send_packet(const Connection& connection, int side, TrueTime arrival,
                   UniqueFunction<void()> arrive, std::uint64_t bytes = 0);
  void send_syn(const Shared& connection, std::uint16_t port);
  void syn_arrived(const Shared& connection, std::uint32_t server, std::uint16_t port);
  // Returns false if the link breaks the connection within this chunk.
  bool send_chunk(const Shared& connection, int side, BytesView bytes);
  void chunk_arrived(Connection& connection, int side, BytesView bytes, std::uint64_t sent_after,
                     std::uint32_t ticket);
  void probe_arrived(const Shared& connection, int side, std::uint64_t sequence, bool is_keepalive);
  void send_probe_packet(Connection& connection, int side, Owner owner, TrueTime arrival,
                         UniqueFunction<void()> arrive);
  void close_after_kill(const Shared& connection, int side);
  void send_rest(const Shared& connection, int side);
  void send_finish(const Shared& connection, int side);
  void send_reset(const Shared& connection, int side);
  void tell_freed(const Shared& connection, int side);
  // A packet without a place in the stream of bytes, from `side` to the other.
  void send_control(const Shared& connection, int side, Duration silence,
                    UniqueFunction<void()> arrive);
  TrueTime arrival(Connection& connection, int side, const Key& key);
  Key packet_key(const Connection& connection, int side, std::uint64_t place) const;
  Key control_key(Connection& connection, int side) const;
  std::size_t cut(const Key& key, std::size_t available);
  void break_end(Connection& connection, int side);
  void break_both(const Shared& connection);
  void wake_all(ConnectionEnd& end);
  bool alive(const Owner& owner) const;
  void forget_if_over(Connection& connection);

  Engine& engine_;
  Net& net_;
  const std::vector<std::unique_ptr<Machine>>& machines_;
  std::map<std::pair<std::uint32_t, std::uint16_t>, SimListener*> listeners_;
  std::map<std::uint64_t, Shared> open_;  // by number, the order of connecting
  std::uint64_t next_number_ = 1;
  Attempts attempts_;
  std::map<std::pair<std::uint64_t, int>, Backlog> backlogs_;  // by connection and side
};

}  // namespace plumbline::sim
