#include "sim/linux/hosts/socket_part.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "nodes/base/hash.h"
#include "sim/linux/hosts/name_server.h"
#include "sim/linux/hosts/tcp_connection.h"

namespace plumbline::hosts {
namespace {

using supervisor::Endpoint;
using supervisor::ephemeral_port;
using supervisor::ip_of_node;

// Precedes the bytes of a datagram in a message of the simulator.
struct DatagramHeader {
  enum Protocol : std::int64_t { kIcmp = 1, kUdp = 17 };
  Protocol protocol;
  std::int64_t from, to;
};

class SocketPart : public Part {
 public:
  explicit SocketPart(Link& link) : link_(link), world_(link.world) {
    link.simulation.set_link_settings(
        world_.self, world_.self, {.delay_min = microseconds(5), .delay_max = microseconds(50)});
    world_.transport.set_receiver([this](NodeId, BytesView bytes) { receive_datagram(bytes); });
  }

  void before_step() override {
    for (const auto& [id, connection] : connections_) connection->report_acknowledged();
  }

  // The kill has closed all sockets.
  void take_last(const Note& note) override {
    std::visit([this](const auto& one) { on_last(one); }, socket_note::ToSimulator::decode(note));
  }

  void take(Note note) override {
    std::visit([this](const auto& one) { on(one); }, socket_note::ToSimulator::decode(note));
  }

 private:
  // The simulator has one listener for all sockets of a port.
  struct Port {
    std::unique_ptr<Listener> listener;
    TaskId acceptor;
  };

  NodeId existing(std::int64_t number) const {
    const NodeId node(number);
    return std::ranges::count(link_.simulation.nodes(), node) > 0 ? node : NodeId();
  }

  // A note about a connection may cross the note that has ended it.
  void on(const auto& note) {
    if (connections_.contains(note.socket)) connections_.at(note.socket)->take(note);
  }

  template <class SocketNote>
  void on_last(const SocketNote& note) {
    if constexpr (requires(TcpConnection& connection) { connection.take_last(note); }) {
      if (connections_.contains(note.socket)) connections_.at(note.socket)->take_last(note);
    }
  }

  void on(const socket_note::Connect& connect) {
    add_connection(connect.socket)
        .connect(existing(connect.node), {connect.from.pack(), connect.to.pack()});
  }

  void on(const socket_note::Abort& abort) {
    if (listening_.contains(abort.socket)) return stop_listening(abort.socket);
    if (connections_.contains(abort.socket)) connections_.at(abort.socket)->take(abort);
  }

  void on(const socket_note::Listen& listen) {
    listening_[listen.socket] = listen;
    const std::uint16_t number = listen.local.port;
    Port& port = ports_[number];
    if (port.listener) return;
    port.listener = std::move(*world_.streams.listen({link_.simulation.name(world_.self), number}));
    auto& listener = static_cast<sim::SimListener&>(*port.listener);
    listener.is_socket = true;
    listener.admit = [this, number](const sim::Connection& connection) {
      return admit(Endpoint::unpack(route_of(connection, number).destination));
    };
    port.acceptor = world_.tasks.spawn("tcp accept", [this, &listener](Yield& yield) {
      for (;;) accept(std::move(*listener.accept(yield)), listener.port());
    });
  }

  void stop_listening(std::uint64_t id) {
    const std::uint16_t port = listening_.extract(id).mapped().local.port;
    for (const auto& [other, socket] : listening_) {
      if (socket.local.port == port) return;
    }
    world_.tasks.cancel(ports_.at(port).acceptor);
    ports_.erase(port);
  }

  // Invents the addresses of a client that has no socket.
  sim::Route route_of(const sim::Connection& connection, std::uint16_t port) const {
    if (connection.route.source != 0) return connection.route;
    const auto endpoint = [&](NodeId node, std::uint16_t at) {
      return Endpoint{ip_of_node(node.value, link_.options.layouts), at}.pack();
    };
    const NodeId client = link_.simulation.nodes()[connection.ends[0].owner.machine];
    return {endpoint(client, ephemeral_port(~connection.number)), endpoint(world_.self, port)};
  }

  sim::Admission admit(Endpoint destination) const {
    auto admission = sim::Admission::kRefuse;
    for (const auto& [id, socket] : listening_) {
      if (!socket.local.covers(destination)) continue;
      if (!socket.is_full) return sim::Admission::kAccept;
      admission = sim::Admission::kIgnore;
    }
    return admission;
  }

  void accept(std::unique_ptr<Stream> stream, std::uint16_t port) {
    const sim::Route route = route_of(static_cast<sim::SimStream&>(*stream).connection(), port);
    last_id_ += 2;
    link_.send(socket_note::ToSupervisor::encode(socket_note::Accepted{
        last_id_, Endpoint::unpack(route.source), Endpoint::unpack(route.destination)}));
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

  // Docker shuffles the addresses of a name.
  void answer_query(const socket_note::Datagram& query) {
    const std::vector<supervisor::HostLayout>& layouts = link_.options.layouts;
    std::vector<const supervisor::HostLayout*> running;
    for (const NodeId node : link_.serving) running.push_back(&layouts.at(node.value - 1));
    const Key key = Key("host.addresses").with(++queries_);
    const std::uint64_t bits = world_.random.below(key, UINT64_MAX);
    std::ranges::sort(running, {}, [&](const auto* one) { return combine(bits, one->address); });
    const supervisor::ContainerLayout& asker = *layouts.at(world_.self.value - 1).container;
    if (const std::optional<std::string> bytes = answer_name_query(query.bytes, asker, running))
      link_.send(
          socket_note::ToSupervisor::encode(socket_note::Datagram{query.to, query.from, *bytes}));
  }

  void on(const socket_note::Datagram& datagram) {
    if (datagram.to == supervisor::kNameServer) return answer_query(datagram);
    const DatagramHeader header{datagram.is_refusal ? DatagramHeader::kIcmp : DatagramHeader::kUdp,
                                datagram.from.pack(), datagram.to.pack()};
    world_.transport.send(
        existing(datagram.node),
        {datagram.is_refusal ? "icmp" : "udp", datagram.from.port, datagram.to.port},
        Bytes(reinterpret_cast<const char*>(&header), sizeof header) + datagram.bytes);
  }

  void receive_datagram(BytesView bytes) {
    DatagramHeader header{};
    PLUMB_ASSERT(bytes.size() >= sizeof header, "only hosts send messages to a host");
    std::memcpy(&header, bytes.data(), sizeof header);
    link_.send(socket_note::ToSupervisor::encode(socket_note::Datagram{
        Endpoint::unpack(header.from), Endpoint::unpack(header.to),
        Bytes(bytes.substr(sizeof header)), header.protocol == DatagramHeader::kIcmp}));
  }

  Link& link_;
  World& world_;
  std::map<std::uint64_t, socket_note::Listen> listening_;
  std::map<std::uint16_t, Port> ports_;
  std::map<std::uint64_t, std::unique_ptr<TcpConnection>> connections_;
  std::deque<std::unique_ptr<TcpConnection>> ended_;
  std::uint64_t last_id_ = 1;
  std::uint64_t queries_ = 0;
};

}  // namespace

std::unique_ptr<Part> make_socket_part(Link& link) { return std::make_unique<SocketPart>(link); }

}  // namespace plumbline::hosts
