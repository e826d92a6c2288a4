#include "real/partition/server.h"

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/log/owner.h"
#include "nodes/partition/node.h"
#include "nodes/replica/defaults.h"
#include "nodes/service/raft_front/raft_front.h"
#include "nodes/service/startup/member.h"
#include "nodes/world/node_streams.h"
#include "real/asio/address.h"
#include "real/asio/asio_world.h"
#include "real/asio/data_directory.h"
#include "real/meters/meters.h"

namespace plumbline::partition {
namespace {

// Calls other nodes through their peer ports.
class PeerRoutes final : public NodeStreams {
 public:
  PeerRoutes(Streams& inner, std::function<void(const Address&)> listens)
      : inner_(inner), listens_(std::move(listens)) {}

  Result<std::unique_ptr<Listener>> listen(const Address& address) override {
    listens_(address);
    return inner_.listen(address);
  }
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override {
    return inner_.connect(yield, address);
  }
  std::optional<Address> route_to(NodeId node) const override {
    return real::route_through_peer_port(node);
  }

 private:
  Streams& inner_;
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

replica::ReplicaOptions replica_options(const ServerOptions& options) {
  const ServerOptions::Member& own = options.nodes.at(options.node);
  replica::ReplicaOptions result = replica::store_defaults();
  result.self = ReplicaId(own.joins_as == 0 ? options.node : own.joins_as);
  result.join = own.joins_as != 0;
  result.log.identity = {.cluster = options.cluster, .node = NodeId(options.node)};
  result.client_address = own.data;
  result.other_client_addresses = {own.control};
  result.notice = options.notice;
  std::map<NodeId, replica::NodeAddresses> nodes;
  for (const auto& [node, member] : options.nodes) {
    if (member.joins_as == 0) result.members.push_back({ReplicaId(node), NodeId(node)});
    // Only a store that exists has later members.
    result.needs_confirmation = result.needs_confirmation || member.joins_as != 0;
    nodes[NodeId(node)] = {text_of(member.peers), text_of(member.data)};
  }
  if (nodes.size() > 1) result.listen_first = startup::kListenFirst;
  result.nodes = [nodes] { return nodes; };
  return result;
}

startup::Book book_of(const ServerOptions& options) {
  startup::Book book;
  for (const auto& [node, member] : options.nodes) book[NodeId(node)] = member.peers;
  return book;
}

// One start of the node.
class EmbeddedHost final : public startup::Host {
 public:
  EmbeddedHost(const ServerOptions& options, real::EventLoop& loop, Node*& node)
      : options_(options), loop_(loop), node_(node) {}

  // Returns whether the node asks for a restart, as it does to replace a damaged or outdated disk.
  Result<bool> serve() {
    if (const Status started = member_.start(); !started) return started.error();
    loop_.run();
    return restarts_;
  }

 private:
  Result<Ports> open() override {
    auto opened = real::DataDirectory::open(
        options_.data,
        {.node = NodeId(options_.node),
         .replica = listed_.self,
         .cluster = options_.cluster,
         .store = "partition"},
        {.spare = "log/reserve", .accepts_later_replica = true, .read_log_owner = log::read_owner});
    if (!opened) return opened.error();
    directory_ = std::move(*opened);
    if (!directory_->warning().empty()) options_.notice({.text = directory_->warning()});
    auto machine = real::AsioWorld::open(loop_, world_options(), silent_);
    if (!machine) return machine.error();
    machine_ = std::move(*machine);
    return Ports{machine_->world(), links_.emplace(*machine_), book_, directory_->replica()};
  }

  real::AsioWorldOptions world_options() {
    real::AsioWorldOptions ports{.self = NodeId(options_.node),
                                 .incarnation = directory_->incarnation(),
                                 .cluster = options_.cluster,
                                 .directory = directory_->store(),
                                 .listen = options_.nodes.at(options_.node).peers,
                                 .book = book_,
                                 .notice = options_.notice,
                                 .serves_nodes = true,
                                 .kind = "partition"};
    ports.on_halt = [this](const std::string& reason) {
      restarts_ = Error{Errc::kCrashed, reason};
      loop_.stop();
    };
    ports.on_restart = [this](const std::string& reason) {
      options_.notice({.text = "starts again: " + reason});
      restarts_ = true;
      loop_.stop();
    };
    ports.store = [this] { return member_.store(); };
    ports.greeted = std::bind_front(&startup::Member::note_hello, &member_);
    return ports;
  }

  Result<replica::Replica*> make_node(World& world, replica::ReplicaOptions options) override {
    // The options list all addresses, so the node need not wait for introductions.
    options.nodes = listed_.nodes;
    PeerRoutes& routes = routes_.emplace(world.streams, [this](const Address& address) {
      if (address == listed_.client_address) member_.begin(address, /*has_tls=*/false);
    });
    real::Meters& meters =
        meters_.emplace(routed_.emplace(with_streams(world, routes)), options_.data);
    auto node = std::make_unique<Node>(meters.world(), std::move(options), options_.store);
    service::front_of(*node)->add_metrics(
        [&meters](service::MetricsText& text) { meters.report(text); });
    node_ = node.get();
    machine_->start([&node](World&) { return std::move(node); });
    return node_;
  }

  const ServerOptions& options_;
  real::EventLoop& loop_;
  Node*& node_;
  replica::ReplicaOptions listed_ = replica_options(options_);
  startup::Book book_ = book_of(options_);
  startup::Plan plan_{listed_, book_, options_.data};
  startup::Member member_{plan_, *this};
  Result<bool> restarts_ = false;
  trace::NullSink silent_;
  std::unique_ptr<real::DataDirectory> directory_;
  std::optional<startup::LinksOf<real::AsioWorld>> links_;
  std::optional<PeerRoutes> routes_;
  std::optional<World> routed_;
  std::optional<real::Meters> meters_;
  std::unique_ptr<real::AsioWorld> machine_;  // ends first, with the node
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
    const Result<bool> restarts = EmbeddedHost(options_, loop_, node_).serve();
    if (!restarts) return restarts.error();
    if (!*restarts || stops_) return {};
  }
}

void Server::stop() {
  loop_.post([this] {
    if (!std::exchange(stops_, true)) node_->wind_down([this] { loop_.stop(); });
  });
}

}  // namespace plumbline::partition
