#include "real/process/replica_process.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <vector>

#include "nodes/controller/restore.h"
#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/members/sole_member.h"
#include "nodes/etcd/node.h"
#include "nodes/log/owner.h"
#include "nodes/partition/node.h"
#include "nodes/ring/discovery/node.h"
#include "real/asio/asio_world.h"
#include "real/asio/data_directory.h"
#include "real/asio/loop.h"
#include "real/console/nodes.h"
#include "real/process/descriptors.h"
#include "real/process/introductions.h"
#include "real/process/log_line.h"
#include "real/process/membership_file.h"
#include "real/process/meters.h"
#include "real/process/node_flags.h"
#include "real/process/noting_streams.h"
#include "real/process/rosters.h"
#include "real/process/signals.h"
#include "real/process/supervisor.h"
#include "real/process/tls_exposure.h"
#include "real/process/tls_routes.h"
#include "real/process/trace_log.h"
#include "real/tls/node_tls.h"

namespace plumbline::process {
namespace {

// In the store; see nodes/log/FORMAT.md.
constexpr const char* kLogReserve = "log/reserve";
constexpr Duration kIntroduceEvery = milliseconds(500);
// A removed member still answers the request that has removed it.
constexpr Duration kEndRemovedAfter = seconds(1);

// At once: nothing of the process may go on once its node could not.
[[noreturn]] void leave(Exit exit, const std::string& line) {
  log_line("error", line);
  std::fflush(nullptr);
  ::_exit(static_cast<int>(exit));
}

void tell(NodeId self, const std::string& what, Notice::Level level = Notice::Level::kInfo) {
  log_notice(self, {level, what});
}

// The detail of a refusal, or one with advice, is a whole sentence; of other errors it says where.
std::string line_of(const Error& error) {
  const bool refusal = error.code == Errc::kInvalid || error.code == Errc::kExists ||
                       error.detail.find(';') != std::string::npos;
  return refusal && !error.detail.empty() ? error.detail : error.message();
}

class ReplicaProcess {
 public:
  ReplicaProcess(const ReplicaSettings& settings, tls::NodeTls& tls)
      : settings_(settings), tls_(tls), book_(settings.book) {}

  Status open();
  Status restore();
  Status force_new_cluster();
  // Returns whether the node wants to start again.
  bool run();

 private:
  std::unique_ptr<Node> make_node(World& world);
  void listening(const Result<Address>& where);
  Status open_rosters();
  void update_rosters();
  void report_removal();
  void refuse_lost_data();
  void serve_metrics();
  void wind_down(int signal);
  std::vector<std::string> own_hosts() const;
  void read_files_again();
  void read_peers_again();
  std::map<NodeId, replica::NodeAddresses> nodes() const;
  void introduce();
  replica::Replica* replica() { return replica::replica_in(world_->node()); }

  const ReplicaSettings& settings_;
  tls::NodeTls& tls_;
  std::map<NodeId, Address> book_;  // as the transport has it
  std::unique_ptr<real::DataDirectory> directory_;
  trace::NullSink silent_;
  TraceLog told_;
  real::EventLoop loop_;
  // Before the world, whose node uses them to its end.
  std::unique_ptr<NotingStreams> streams_;
  std::unique_ptr<Rosters> rosters_;  // of an MVCC store
  std::unique_ptr<Introductions> introductions_;
  std::unique_ptr<TlsRoutes> routes_;
  std::optional<World> node_world_;
  std::optional<Meters> meters_;
  std::unique_ptr<real::AsioWorld> world_;
  std::vector<Address> addresses_;  // where the node listens for clients
  bool stopping_ = false;
  bool starts_again_ = false;
};

Status ReplicaProcess::open() {
  const NodeId self = settings_.options.log.identity.node;
  auto directory = real::DataDirectory::open(settings_.data,
                                             {.node = self,
                                              .replica = settings_.options.self,
                                              .cluster = settings_.cluster,
                                              .store = settings_.store},
                                             {.allow_local_locks = settings_.allow_local_locks,
                                              .spare = kLogReserve,
                                              .accepts_later_replica = true,
                                              .read_log_owner = log::read_owner});
  if (!directory) return directory.error();
  directory_ = std::move(*directory);
  if (Status made = tls_.make_certificates(settings_.data, own_hosts()); !made) return made;
  real::AsioWorldOptions options;
  options.encryption = tls_.encryption();
  options.encryption.plain_listeners = settings_.plain_client_addresses;
  options.serves_nodes = settings_.tls.listens_with_tls();
  options.self = self;
  options.incarnation = directory_->incarnation();
  options.cluster = settings_.cluster;
  options.directory = directory_->store();
  options.listen = settings_.listen_peers;
  options.book = settings_.book;
  options.on_halt = [this, self](const std::string& reason) {
    if (settings_.naming && !settings_.options.heals && replica()->has_forgotten()) {
      tell(self, "refuses to take part: " + reason, Notice::Level::kWarning);
      refuse_lost_data();
    }
    leave(Exit::kHalted, "node " + std::to_string(self.value) + " halts: " + reason);
  };
  options.notice = [self](const Notice& notice) { log_notice(self, notice); };
  options.on_restart = [this, self](const std::string& reason) {
    tell(self, "starts again: " + reason, Notice::Level::kWarning);
    starts_again_ = true;
    loop_.stop();
  };
  warn_of_hidden_names(settings_.book, self,
                       {settings_.listen_peers, settings_.options.client_address});
  trace::Sink& trace = settings_.trace ? static_cast<trace::Sink&>(told_) : silent_;
  auto world = real::AsioWorld::open(loop_, std::move(options), trace);
  if (!world) return world.error();
  world_ = std::move(*world);
  return settings_.store == "mvcc" ? open_rosters() : Status();
}

Status ReplicaProcess::open_rosters() {
  Result<membership::Membership> stored = read_membership(settings_.data);
  if (!stored && stored.error().code != Errc::kNotFound) return stored.error();
  if (!stored && settings_.naming) {
    const Status written = write_membership(settings_.data, settings_.naming->membership);
    if (!written) return written;
  }
  if (!stored) stored = settings_.naming ? settings_.naming->membership : membership::Membership();
  Rosters::Ports ports;
  ports.move_peer = [this](NodeId node, const std::optional<Address>& address) {
    address ? world_->set_peer(node, *address) : world_->remove_peer(node);
    book_.erase(node);
    if (address) book_[node] = *address;
  };
  ports.removed = [this] { report_removal(); };
  ports.has_lost_data = [this] {
    if (!settings_.options.heals) refuse_lost_data();
  };
  rosters_ = std::make_unique<Rosters>(world_->world(), settings_.data, std::move(*stored),
                                       std::move(ports));
  if (settings_.naming) return {};
  for (const auto& [node, address] : book_) rosters_->pin(node, address);
  return {};
}

void ReplicaProcess::update_rosters() {
  rosters_->update();
  loop_.after(Rosters::kUpdateEvery, [this] { update_rosters(); });
}

// As in etcd, a member with its flags ends. Any other waits for its operator, as in all stores.
void ReplicaProcess::report_removal() {
  tell(world_->world().self, "has been permanently removed from the cluster; delete its data",
       Notice::Level::kWarning);
  if (!settings_.naming) return;
  loop_.after(kEndRemovedAfter, [this] { loop_.stop(); });
}

void ReplicaProcess::refuse_lost_data() {
  leave(Exit::kUsage, lost_data_line(settings_.options.name, replica()->options().self.value));
}

Status ReplicaProcess::force_new_cluster() {
  if (!settings_.naming || !settings_.naming->forces_new_cluster) return {};
  const Result<bool> changed = etcd::become_sole_member(world_->world(), settings_.options);
  if (!changed) return changed.error();
  if (!*changed) return {};
  tell(world_->world().self,
       "has removed all other members; start it without --force-new-cluster "
       "from now on",
       Notice::Level::kWarning);
  return {};
}

std::vector<std::string> ReplicaProcess::own_hosts() const {
  std::vector<std::string> hosts{settings_.options.client_address.host};
  for (const Address& other : settings_.options.other_client_addresses) hosts.push_back(other.host);
  const auto own = book_.find(settings_.options.log.identity.node);
  if (own != book_.end()) hosts.push_back(own->second.host);
  return hosts;
}

Status ReplicaProcess::restore() {
  World& world = world_->world();
  const bool is_mvcc = settings_.store == "mvcc";
  const auto revision =
      is_mvcc ? etcd::restore_store(world, settings_.options, settings_.mvcc, *settings_.backup)
              : controller::restore_store(world, settings_.options, *settings_.backup);
  if (!revision) {
    const Error& why = revision.error();
    return Error{why.code, "cannot restore the backup to " + settings_.data + ": " + why.detail,
                 why.by_system};
  }
  const std::string which = is_mvcc ? "of revision " : "as revision ";
  tell(world.self, "has restored the backup " + which + std::to_string(revision->value));
  return {};
}

std::unique_ptr<Node> ReplicaProcess::make_node(World& world) {
  streams_ = std::make_unique<NotingStreams>(
      world.streams, [this](const Result<Address>& where) { listening(where); });
  Transport& transport = rosters_ ? *rosters_ : world.transport;
  introductions_ = std::make_unique<Introductions>(transport, world.self);
  routes_ = std::make_unique<TlsRoutes>(*streams_, *introductions_, settings_.tls);
  node_world_.emplace(World{world.self, world.incarnation, world.clock, world.tasks,
                            *introductions_, *routes_, world.disk, world.random, world.workers,
                            world.trace});
  replica::ReplicaOptions options = settings_.options;
  options.join = options.join || options.self != directory_->replica();
  options.self = directory_->replica();
  options.clients_max = std::min(options.clients_max, descriptors_for_clients());
  options.notice = [self = world.self](const Notice& notice) { log_notice(self, notice); };
  options.nodes = [this] { return nodes(); };
  if (settings_.store == "mvcc") {
    etcd::Options mvcc = settings_.mvcc;
    if (mvcc.engine) mvcc.engine->open_tables_max = descriptors_for_tables(options.clients_max);
    if (settings_.tls.peers.has_certificate()) mvcc.members.peer_scheme = "https://";
    if (settings_.tls.clients.has_certificate() &&
        std::ranges::count(settings_.plain_client_addresses, options.client_address) == 0) {
      mvcc.members.client_scheme = "https://";
    }
    mvcc.members.changed = [this] { rosters_->update(); };
    meters_.emplace(*node_world_);
    mvcc.report_process = [this](etcd::MetricsText& text) { meters_->report(text); };
    return console::make_mvcc(meters_->world(), std::move(options), mvcc, settings_.console);
  }
  if (settings_.store == "controller") {
    return console::make_controller(*node_world_, std::move(options), settings_.controller,
                                    settings_.console);
  }
  if (settings_.store == "discovery") {
    return discovery::make_node(*node_world_, std::move(options), settings_.discovery_api_key,
                                &world_->tls_world());
  }
  if (settings_.store == "partition") {
    return std::make_unique<partition::Node>(*node_world_, std::move(options), settings_.partition);
  }
  std::vector<replica::ReplicaOptions> groups = settings_.other_groups;
  groups.insert(groups.begin(), std::move(options));
  return console::make_map(*node_world_, std::move(groups), settings_.console);
}

void ReplicaProcess::listening(const Result<Address>& where) {
  if (!where) leave(exit_of(where.error()), line_of(where.error()));
  addresses_.push_back(*where);
  if (addresses_.size() <= settings_.options.other_client_addresses.size()) return;
  serve_metrics();
  std::string text;
  for (const Address& one : addresses_) text += (text.empty() ? "" : " and ") + text_of(one);
  announce_ready(world_->world().self, text);
  tell(world_->world().self, "runs version " PLUMBLINE_VERSION);
  if (!directory_->warning().empty()) {
    tell(world_->world().self, directory_->warning(), Notice::Level::kWarning);
  }
  std::string ignored;
  for (const std::string& flag : settings_.without_effect) ignored += " " + flag;
  if (!ignored.empty()) {
    tell(world_->world().self, "accepts without effect:" + ignored, Notice::Level::kWarning);
  }
  introductions_->set_own(addresses_.front(), settings_.tls.clients.has_certificate());
  introduce();
  if (rosters_) update_rosters();
}

void ReplicaProcess::serve_metrics() {
  for (const etcd::Url& url : settings_.metrics_urls) {
    auto listener = world_->listen_aside(url.address, url.is_https);
    if (!listener) leave(exit_of(listener.error()), line_of(listener.error()));
    static_cast<etcd::Node*>(world_->node())->service().monitor().serve_at(std::move(*listener));
  }
}

void ReplicaProcess::wind_down(int signal) {
  if (stopping_) return;
  stopping_ = true;
  begin_to_stop(world_->world().self, signal);
  replica()->wind_down([this] { loop_.stop(); });
}

void ReplicaProcess::read_files_again() {
  if (settings_.tls.has_files()) tls_.read_again();
  if (!settings_.peers_file.empty()) read_peers_again();
}

// Adds and moves peers. One that is gone from the file is spoken to where it was.
void ReplicaProcess::read_peers_again() {
  const NodeId self = world_->world().self;
  const auto peers = read_peers(settings_.peers_file);
  if (!peers) {
    return tell(self, "keeps the addresses that it knows: " + peers.error().detail,
                Notice::Level::kWarning);
  }
  for (const auto& [node, address] : *peers) {
    world_->set_peer(node, address);
    book_[node] = address;
    if (rosters_) rosters_->pin(node, address);
  }
  tell(self, "has read " + settings_.peers_file + " again");
}

std::map<NodeId, replica::NodeAddresses> ReplicaProcess::nodes() const {
  std::map<NodeId, replica::NodeAddresses> nodes;
  for (const auto& [node, address] : book_) {
    nodes[node] = {real::text_of(address), introductions_->client_address_of(node, address.host)};
  }
  return nodes;
}

// A message may be lost, and a peer may start later.
void ReplicaProcess::introduce() {
  for (const auto& [node, address] : book_) introductions_->send_to(node);
  loop_.after(kIntroduceEvery, [this] { introduce(); });
}

bool ReplicaProcess::run() {
  ::signal(SIGPIPE, SIG_IGN);
  std::vector<int> signals{SIGTERM, SIGINT};
  // Else it ends the process, as it does everywhere.
  if (!settings_.peers_file.empty() || settings_.tls.has_files()) signals.push_back(SIGHUP);
  loop_.on_signals(
      signals, [this](int signal) { signal == SIGHUP ? read_files_again() : wind_down(signal); });
  let_hang_up();
  world_->start([this](World& world) { return make_node(world); });
  if (rosters_) rosters_->follow(*replica()->group(settings_.options.group));
  loop_.run();
  world_->stop();
  return starts_again_;
}

Exit refuse_to_start(const Error& error) {
  log_line("error", line_of(error));
  return exit_of(error);
}

}  // namespace

Exit run_replica(ReplicaSettings settings) {
  // A member that joins learns its number later.
  const auto notify = [&self = settings.options.log.identity.node](const Notice& notice) {
    log_notice(self, notice);
  };
  Result<tls::NodeTls> tls =
      tls::NodeTls::open(settings.tls, /*calls_servers=*/settings.store == "discovery", notify);
  if (!tls) return refuse_to_start(tls.error());
  if (const Status safe = guard_public_addresses(settings); !safe) {
    return refuse_to_start(safe.error());
  }
  if (const Status seated = await_seat(settings, tls->encryption().peers); !seated) {
    return refuse_to_start(seated.error());
  }
  for (bool is_first = true;; is_first = false) {
    ReplicaProcess process(settings, *tls);
    Status opened = process.open();
    if (opened && is_first && settings.backup) opened = process.restore();
    if (opened && is_first) opened = process.force_new_cluster();
    if (!opened) return refuse_to_start(opened.error());
    if (!process.run()) return Exit::kStopped;
  }
}

}  // namespace plumbline::process
