#include "sim/hosts/socket_part.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "sim/hosts/tcp_connection.h"

namespace plumbline::hosts {
namespace {

using programs::supervisor::Endpoint;
using programs::supervisor::ephemeral_port;
using programs::supervisor::ip_of_node;
using Verb = programs::supervisor::SocketVerb;

using DatagramHeader = std::array<std::int64_t, 3>;  // the note's verb, a and b

class SocketPart : public Part {
 public:
  explicit SocketPart(Link& link) : link_(link), world_(link.world) {
    link.simulation.set_link_settings(
        world_.self, world_.self, {.delay_min = microseconds(5), .delay_max = microseconds(50)});
    world_.transport.set_receiver([this](NodeId, BytesView bytes) { receive_datagram(bytes); });
  }

  void take(Note note) override {
    switch (static_cast<Verb>(note.verb)) {
      case Verb::kListen: return listen(note.id, {Endpoint::unpack(note.a), note.b != 0});
      case Verb::kConnect: return add_connection(note.id).connect(node_of(note), {note.a, note.b});
      case Verb::kDatagram:
      case Verb::kNoPort: return send_datagram(note);
      default:
        if (listening_.contains(note.id)) return stop_listening(note.id);
        if (connections_.contains(note.id)) connections_.at(note.id)->take(note);
    }
  }

 private:
  struct Listening {
    Endpoint endpoint;
    bool is_full;
  };
  // The simulator has one listener for all sockets of a port.
  struct Port {
    std::unique_ptr<Listener> listener;
    TaskId acceptor;
  };

  NodeId node_of(const Note& note) const {
    const NodeId node(std::stoi(note.text));
    return std::ranges::count(link_.simulation.nodes(), node) > 0 ? node : NodeId();
  }

  void listen(std::uint64_t id, Listening socket) {
    listening_[id] = socket;
    const std::uint16_t number = socket.endpoint.port;
    Port& port = ports_[number];
    if (port.listener) return;
    port.listener = std::move(*world_.streams.listen({link_.simulation.name(world_.self), number}));
    auto& listener = static_cast<sim::SimListener&>(*port.listener);
    listener.admit = [this, number](const sim::Connection& connection) {
      return admit(Endpoint::unpack(route_of(connection, number).destination));
    };
    port.acceptor = world_.tasks.spawn("tcp accept", [this, &listener](Yield& yield) {
      for (;;) accept(std::move(*listener.accept(yield)), listener.port());
    });
  }

  void stop_listening(std::uint64_t id) {
    const std::uint16_t port = listening_.extract(id).mapped().endpoint.port;
    for (const auto& [other, socket] : listening_) {
      if (socket.endpoint.port == port) return;
    }
    world_.tasks.cancel(ports_.at(port).acceptor);
    ports_.erase(port);
  }

  // Invents the addresses of a client that has no socket.
  sim::Route route_of(const sim::Connection& connection, std::uint16_t port) const {
    if (connection.route.source != 0) return connection.route;
    const auto endpoint = [&](NodeId node, std::uint16_t at) {
      return Endpoint{ip_of_node(node.value, link_.options.servers), at}.pack();
    };
    const NodeId client = link_.simulation.nodes()[connection.ends[0].owner.machine];
    return {endpoint(client, ephemeral_port(~connection.number)), endpoint(world_.self, port)};
  }

  sim::Admission admit(Endpoint destination) const {
    auto admission = sim::Admission::kRefuse;
    for (const auto& [id, socket] : listening_) {
      if (!socket.endpoint.covers(destination)) continue;
      if (!socket.is_full) return sim::Admission::kAccept;
      admission = sim::Admission::kIgnore;
    }
    return admission;
  }

  void accept(std::unique_ptr<Stream> stream, std::uint16_t port) {
    const sim::Route route = route_of(static_cast<sim::SimStream&>(*stream).connection(), port);
    last_id_ += 2;
    link_.send(socket_note(Verb::kAccepted, last_id_, route.source, route.destination));
    add_connection(last_id_).adopt(std::move(stream));
  }

  TcpConnection& add_connection(std::uint64_t id) {
    // A task cannot cancel itself. The delay also lets the writer send what precedes a reset.
    const auto destroy_soon = [this, id] {
      ended_.push_back(std::move(connections_.extract(id).mapped()));
      world_.tasks.spawn("tcp close", [this](Yield&) { ended_.pop_front(); });
    };
    return *(connections_[id] = std::make_unique<TcpConnection>(link_, id, destroy_soon));
  }

  void send_datagram(const Note& note) {
    const DatagramHeader header{note.verb, note.a, note.b};
    const char* const kind = static_cast<Verb>(note.verb) == Verb::kDatagram ? "udp" : "icmp";
    world_.transport.send(
        node_of(note), {kind, Endpoint::unpack(note.a).port, Endpoint::unpack(note.b).port},
        Bytes(reinterpret_cast<const char*>(&header), sizeof header) + note.bytes);
  }

  void receive_datagram(BytesView bytes) {
    DatagramHeader header{};
    PLUMB_ASSERT(bytes.size() >= sizeof header, "only hosts send messages to a host");
    std::memcpy(&header, bytes.data(), sizeof header);
    link_.send(socket_note(static_cast<Verb>(header[0]), 0, header[1], header[2],
                           Bytes(bytes.substr(sizeof header))));
  }

  Link& link_;
  World& world_;
  std::map<std::uint64_t, Listening> listening_;
  std::map<std::uint16_t, Port> ports_;
  std::map<std::uint64_t, std::unique_ptr<TcpConnection>> connections_;
  std::deque<std::unique_ptr<TcpConnection>> ended_;
  std::uint64_t last_id_ = 1;
};

}  // namespace

std::unique_ptr<Part> make_socket_part(Link& link) { return std::make_unique<SocketPart>(link); }

}  // namespace plumbline::hosts
