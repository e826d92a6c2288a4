#include "real/partition/server.h"

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/log/owner.h"
#include "nodes/partition/node.h"
#include "nodes/replica/defaults.h"
#include "nodes/service/raft_front/raft_front.h"
#include "nodes/service/startup/introductions.h"
#include "nodes/service/startup/occasion.h"
#include "nodes/world/node_streams.h"
#include "real/asio/address.h"
#include "real/asio/asio_world.h"
#include "real/asio/data_directory.h"
#include "real/meters/meters.h"

namespace plumbline::partition {
namespace {

// Calls other nodes through their peer ports, as soon as all of them take calls there.
class PeerRoutes final : public NodeStreams {
 public:
  PeerRoutes(Streams& inner, std::function<bool()> all_take_calls,
             std::function<void(const Address&)> listens)
      : inner_(inner), all_take_calls_(std::move(all_take_calls)), listens_(std::move(listens)) {}

  Result<std::unique_ptr<Listener>> listen(const Address& address) override {
    listens_(address);
    return inner_.listen(address);
  }
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override {
    return inner_.connect(yield, address);
  }
  std::optional<Address> route_to(NodeId node) const override {
    return all_take_calls_() ? std::optional(real::route_through_peer_port(node)) : std::nullopt;
  }

 private:
  Streams& inner_;
  std::function<bool()> all_take_calls_;
  std::function<void(const Address&)> listens_;
};

ServerOptions with_free_bytes(ServerOptions options) {
  if (!options.store.free_bytes)
    options.store.free_bytes = [data = options.data] { return real::free_bytes_of(data); };
  return options;
}

Status check_addresses(const ServerOptions& options) {
  if (options.nodes.contains(0)) return Error{Errc::kInvalid, "nodes are numbered from 1"};
  const auto own = options.nodes.find(options.node);
  if (own == options.nodes.end()) {
    return Error{Errc::kInvalid,
                 "node " + std::to_string(options.node) + " has no addresses; add it to `nodes`"};
  }
  for (const Address& address : {own->second.peers, own->second.data, own->second.control}) {
    if (address.port == 0) {
      return Error{Errc::kInvalid, "others cannot reach " + text_of(address) + "; choose a port"};
    }
    const Result<bool> is_local = real::is_loopback(address);
    if (!is_local) return is_local.error();
    if (*is_local || options.insecure) continue;
    return Error{Errc::kInvalid, text_of(address) + " is not a loopback address; set `insecure`"};
  }
  return {};
}

replica::ReplicaOptions replica_options(const ServerOptions& options, ReplicaId self) {
  const ServerOptions::Member& own = options.nodes.at(options.node);
  replica::ReplicaOptions result = replica::store_defaults();
  result.self = self;
  result.join = own.joins_as != 0 || self != ReplicaId(options.node);
  result.log.identity = {.cluster = options.cluster, .node = NodeId(options.node)};
  result.client_address = own.data;
  result.other_client_addresses = {own.control};
  result.notice = options.notice;
  std::map<NodeId, replica::NodeAddresses> nodes;
  for (const auto& [node, member] : options.nodes) {
    if (member.joins_as == 0) result.members.push_back({ReplicaId(node), NodeId(node)});
    nodes[NodeId(node)] = {text_of(member.peers), text_of(member.data)};
  }
  if (nodes.size() > 1) result.listen_first = startup::kListenFirst;
  result.nodes = [nodes] { return nodes; };
  return result;
}

real::AsioWorldOptions world_options(const ServerOptions& options,
                                     const real::DataDirectory& directory) {
  real::AsioWorldOptions result;
  result.self = NodeId(options.node);
  result.incarnation = directory.incarnation();
  result.cluster = options.cluster;
  result.directory = directory.store();
  result.serves_nodes = true;
  result.listen = options.nodes.at(options.node).peers;
  for (const auto& [node, member] : options.nodes) result.book[NodeId(node)] = member.peers;
  result.notice = options.notice;
  return result;
}

// The parts of nodes/service/startup, which keep the store one as they do in plumbd.
struct Startup {
  Startup(real::AsioWorld& machine, startup::Book peers, wire::OriginFile origin)
      : book(std::move(peers)),
        links(machine),
        finder(machine.world(), links, book, {}),
        introductions(machine.world(), machine.world().transport, finder, std::move(origin)) {}

  // All addresses are known without introductions, which servers of 0.3.0 do not send.
  replica::ReplicaOptions complete(replica::ReplicaOptions options) {
    const auto listed = options.nodes;
    introductions.complete(options);
    options.nodes = listed;
    return options;
  }

  startup::Book book;
  startup::LinksOf<real::AsioWorld> links;
  startup::PeerFinder finder;
  startup::Introductions introductions;
};

}  // namespace

Server::Server(ServerOptions options) : options_(with_free_bytes(std::move(options))) {}

Status Server::run() {
  if (options_.data.empty()) return Error{Errc::kInvalid, "the node needs a data directory"};
  if (Status valid = check_addresses(options_); !valid) return valid;
  // A store that was created with an unknown stage would refuse all writes.
  const Options& store = options_.store;
  const auto stages = pipeline::make_stages(founding_job(store).shape(), store.stage_kinds);
  if (!stages) return stages.error();
  for (;;) {
    const Result<bool> restarts = run_once();
    if (!restarts) return restarts.error();
    if (!*restarts || stops_) return {};
  }
}

Result<bool> Server::run_once() {
  const std::uint32_t joins_as = options_.nodes.at(options_.node).joins_as;
  const auto opened = real::DataDirectory::open(
      options_.data,
      {.node = NodeId(options_.node),
       .replica = ReplicaId(joins_as == 0 ? options_.node : joins_as),
       .cluster = options_.cluster,
       .store = "partition"},
      {.spare = "log/reserve", .accepts_later_replica = true, .read_log_owner = log::read_owner});
  if (!opened) return opened.error();
  const real::DataDirectory& directory = **opened;
  if (!directory.warning().empty()) options_.notice({.text = directory.warning()});

  return run_on(directory);
}

Result<bool> Server::run_on(const real::DataDirectory& directory) {
  Result<bool> restarts = false;
  real::AsioWorldOptions ports = world_options(options_, directory);
  ports.on_halt = [&](const std::string& reason) {
    restarts = Error{Errc::kCrashed, reason};
    loop_.stop();
  };
  ports.on_restart = [&](const std::string& reason) {
    options_.notice({.text = "starts again: " + reason});
    restarts = true;
    loop_.stop();
  };
  std::optional<Startup> parts;
  const replica::Group* registry = nullptr;
  ports.store = [&] { return registry == nullptr ? 0 : registry->identity().value; };
  ports.greeted = [&](NodeId peer, bool has_store) { parts->finder.note_hello(peer, has_store); };
  const startup::Book book = ports.book;
  trace::NullSink silent;
  std::optional<real::Meters> meters;
  std::optional<PeerRoutes> routes;
  std::optional<World> routed;
  const auto asio = real::AsioWorld::open(loop_, std::move(ports), silent);
  if (!asio) return asio.error();
  const replica::ReplicaOptions member = replica_options(options_, directory.replica());
  auto origin = startup::prepare_start((*asio)->world(), member, {});
  if (!origin) return origin.error();
  startup::Introductions& introductions =
      parts.emplace(**asio, book, std::move(*origin)).introductions;
  (*asio)->start([&](World& machine) {
    routes.emplace(
        machine.streams, [&] { return registry->protocol() > raft::kFirstProtocol; },
        [&](const Address& address) {
          if (address == member.client_address) introductions.begin(address, /*has_tls=*/false);
        });
    routed.emplace(World{machine.self, machine.incarnation, machine.clock, machine.tasks,
                         introductions, *routes, machine.disk, machine.random, machine.workers,
                         machine.trace, machine.memory});
    auto node = std::make_unique<Node>(meters.emplace(*routed, options_.data).world(),
                                       parts->complete(member), options_.store);
    registry = node->group(member.group);
    introductions.follow(*node->group(member.group));
    service::front_of(*node)->add_metrics(
        [&meters](service::MetricsText& text) { meters->report(text); });
    node_ = node.get();
    return node;
  });
  loop_.run();
  (*asio)->stop();
  return restarts;
}

void Server::stop() {
  loop_.post([this] {
    if (!std::exchange(stops_, true)) node_->wind_down([this] { loop_.stop(); });
  });
}

}  // namespace plumbline::partition
