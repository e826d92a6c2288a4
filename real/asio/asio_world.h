#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "nodes/world/notice.h"
#include "nodes/world/world.h"
#include "real/asio/cipher.h"

namespace plumbline {
namespace fiber {
class StackPool;
}

namespace real {

class EventLoop;

struct AsioWorldOptions {
  NodeId self;
  Incarnation incarnation{1};
  std::uint64_t cluster = 0;  // nodes of different clusters refuse each other
  // Root of the Disk; "" is a world whose Disk answers kUnsupported.
  std::string directory;
  // Where peers reach this node's Transport; port 0 lets the kernel choose. Absent: it only sends.
  std::optional<Address> listen;
  std::map<NodeId, Address> book;  // the peers of its Transport
  // Of messages that wait for one peer; what goes beyond is lost.
  std::size_t queue_bytes_max = 16u << 20;
  TakeNotice notice;                  // see TransportOptions
  std::optional<std::uint64_t> seed;  // of its Random; drawn from the system when absent
  // Shared with other worlds of this thread; its own when absent.
  fiber::StackPool* stacks = nullptr;
  // Called from the loop after the node has halted: the program decides what becomes of the
  // process. When absent, one line goes to standard error and the node stays silent.
  UniqueFunction<void(const std::string& reason)> on_halt;
  // The same for a node that asks for a restart. When absent, it is as if it had halted.
  UniqueFunction<void(const std::string& reason)> on_restart;
  Encryption encryption;
  // Its first listener also accepts the connections of route_through_peer_port().
  bool serves_nodes = false;
  // See TransportOptions.
  std::function<std::uint64_t()> store = {};
  std::function<void(NodeId peer, bool has_store)> greeted = {};
  std::string kind = {};
  // They serve its clients' connections while it is busy. Absent: World has no such port.
  std::optional<std::size_t> connection_threads = {};
};

// One node on real sockets, files and clocks. A process may hold several, also on one loop; each is
// single-threaded, except for its workers and connection threads.
//
// Life cycle: open, then start (or spawn tasks on world() directly), then stop, which ends the node
// at an instant as a kill would: fibers unwind where they wait, connections break, files keep what
// was written. Neither start() nor stop() may be called from inside a fiber or a callback of the
// node; post them to the loop. The loop, the trace and a shared stack pool outlive the world.
class AsioWorld {
 public:
  using Factory = UniqueFunction<std::unique_ptr<Node>(World& world)>;

  // Errors: those of listening and of opening the directory, each naming the address or the
  // directory.
  static Result<std::unique_ptr<AsioWorld>> open(EventLoop& loop, AsioWorldOptions options,
                                                 trace::Sink& trace);
  ~AsioWorld();
  AsioWorld(const AsioWorld&) = delete;
  AsioWorld& operator=(const AsioWorld&) = delete;

  World& world();
  // The same ports, but its Streams connect with TLS.
  World& tls_world();
  // A listener that is not for clients, and never gets the connections of other nodes. With
  // `has_tls` it is encrypted as those for clients are.
  Result<std::unique_ptr<Listener>> listen_aside(const Address& address, bool has_tls);
  // From now on, the node halts if its directory is removed or replaced.
  void start(Factory factory);
  // The node that start() made; none before, nor after stop().
  Node* node();
  void stop();
  bool halted() const;

  // Where the Transport listens. REQUIRES: options.listen.
  Address transport_address() const;
  // Adds a peer to the book, or says that it moved.
  void set_peer(NodeId peer, const Address& address);
  void remove_peer(NodeId peer);
  // Whether messages to `peer` now have a connection to leave by.
  bool connected(NodeId peer) const;
  // Whether a peer has called or answered within the last seconds, and has failed the handshake.
  bool has_failed_handshake() const;
  // Whether another process with the number and store of this node answers at this peer address.
  bool has_double_at(Yield& yield, const Address& address, Duration patience);

 private:
  struct Parts;
  explicit AsioWorld(std::unique_ptr<Parts> parts);
  std::unique_ptr<Parts> parts_;
};

}  // namespace real
}  // namespace plumbline
