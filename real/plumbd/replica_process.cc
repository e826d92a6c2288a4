#include "real/plumbd/replica_process.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <vector>

#include "nodes/log/owner.h"
#include "nodes/raft/membership.h"
#include "nodes/service/raft_front/raft_front.h"
#include "nodes/service/startup/member.h"
#include "nodes/world/memory_budget.h"
#include "real/asio/asio_world.h"
#include "real/asio/data_directory.h"
#include "real/asio/loop.h"
#include "real/console/logbook.h"
#include "real/plumbd/descriptors.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/noting_streams.h"
#include "real/plumbd/signals.h"
#include "real/plumbd/stores/table.h"
#include "real/plumbd/supervisor.h"
#include "real/plumbd/tls_exposure.h"
#include "real/plumbd/trace_log.h"
#include "real/tls/node_tls.h"

namespace plumbline::process {
namespace {

// In the store; see nodes/log/FORMAT.md.
constexpr const char* kLogReserve = "log/reserve";
constexpr Duration kVotesWithin = seconds(5);
constexpr Duration kLookAtVotersEvery = milliseconds(20);

void tell(NodeId self, const std::string& what, Notice::Level level = Notice::Level::kInfo) {
  log_notice(self, {level, what});
}

std::string line_of(const Error& error) {
  const bool is_refusal = error.code == Errc::kInvalid || error.code == Errc::kExists;
  return is_refusal ? error.sentence() : error.message();
}

class ReplicaProcess final : public JoiningHost {
 public:
  ReplicaProcess(const StoreKind& kind, ReplicaSettings& settings, startup::Plan& plan,
                 tls::NodeTls& tls)
      : JoiningHost(settings),
        kind_(kind),
        settings_(settings),
        is_first_(!plan.is_restart),
        tls_(tls),
        member_(plan, *this) {}

  // Returns whether the node wants to start again.
  Result<bool> serve();

 private:
  Result<real::Encryption> encryption() override;
  Result<Ports> open() override;
  void run(const std::function<void(Yield&)>& task) override;
  Result<Transport*> open_store(startup::PeerFinder& finder, Transport& plain) override;
  Status restore() override;
  Status force_new_cluster() override { return driver_->force_new_cluster(); }
  Result<replica::Replica*> make_node(World& world, replica::ReplicaOptions options) override;

  Status open_directory();
  Status add_network(real::AsioWorldOptions& options);
  void listening(const Result<Address>& where);
  void announce_as_voter(const std::string& addresses, Instant latest);
  void wind_down(int signal);
  std::vector<std::string> own_hosts() const;
  void read_files_again();
  void read_peers_again();
  void notify(const Notice& notice) const;
  void start_logbook();

  const StoreKind& kind_;
  ReplicaSettings& settings_;
  const bool is_first_;  // start in this process
  tls::NodeTls& tls_;
  std::map<NodeId, Address> book_;  // as the transport has it
  std::unique_ptr<real::DataDirectory> directory_;
  trace::NullSink silent_;
  TraceLog told_;
  real::EventLoop loop_;
  // Before the world, whose node uses them to its end.
  std::unique_ptr<NotingStreams> streams_;
  std::unique_ptr<Driver> driver_;
  std::optional<startup::LinksOf<real::AsioWorld>> links_;
  startup::Member member_;
  std::optional<World> node_world_;
  std::optional<real::Meters> meters_;
  std::unique_ptr<real::AsioWorld> world_;
  replica::Replica* replica_ = nullptr;  // of the node, which the world owns
  std::vector<Address> addresses_;       // where the node listens for clients
  bool stopping_ = false;
  bool starts_again_ = false;
};

Result<real::Encryption> ReplicaProcess::encryption() {
  if (const Status made = tls_.make_certificates(settings_.data, own_hosts()); !made)
    return made.error();
  real::Encryption all = tls_.encryption();
  all.plain_listeners = settings_.plain_client_addresses;
  return all;
}

Status ReplicaProcess::open_directory() {
  if (settings_.joining || settings_.bootstrap.is_init)
    settings_.cluster = settings_.options.log.identity.cluster;
  if (is_first_ && kind_.complete != nullptr) {
    if (Status done = kind_.complete(settings_, tls_.encryption().peers); !done) return done;
  }
  const BootstrapFlags& bootstrap = settings_.bootstrap;
  const NodeId self = settings_.options.log.identity.node;
  auto directory =
      real::DataDirectory::open(settings_.data,
                                {.node = self,
                                 .replica = settings_.options.self,
                                 .cluster = settings_.cluster,
                                 .store = settings_.store},
                                {.allow_local_locks = settings_.allow_local_locks,
                                 .spare = kLogReserve,
                                 .accepts_later_replica = true,
                                 .read_log_owner = log::read_owner,
                                 .is_free_without_data = bootstrap.is_init || bootstrap.waits()});
  if (!directory) return directory.error();
  directory_ = std::move(*directory);
  return {};
}

Status ReplicaProcess::add_network(real::AsioWorldOptions& options) {
  const NodeId self = options.self;
  const Result<real::Encryption> own = encryption();
  if (!own) return own.error();
  options.encryption = *own;
  options.serves_nodes = true;
  options.kind = settings_.store;
  options.listen = settings_.listen_peers;
  options.book = settings_.book;
  options.on_halt = [this, self](const std::string& reason) {
    if (replica_ != nullptr) driver_->before_halt(reason);
    leave(Exit::kHalted, "node " + std::to_string(self.value) + " halts: " + reason);
  };
  options.notice = [this](const Notice& notice) { notify(notice); };
  options.store = [this] { return member_.store(); };
  options.greeted = [this](NodeId peer, bool has_store) { member_.note_hello(peer, has_store); };
  options.on_restart = [this](const std::string& reason) {
    notify({.text = "starts again: " + reason});
    starts_again_ = true;
    loop_.stop();
  };
  warn_of_hidden_names(settings_.book, self,
                       {settings_.listen_peers, settings_.options.client_address});
  return {};
}

Result<startup::Host::Ports> ReplicaProcess::open() {
  if (const Status opened = open_directory(); !opened) return opened.error();
  const NodeId self = settings_.options.log.identity.node;
  real::AsioWorldOptions options{.self = self,
                                 .incarnation = directory_->incarnation(),
                                 .cluster = settings_.cluster,
                                 .directory = directory_->store(),
                                 .connection_threads = settings_.connection_threads};
  const bool listens = !settings_.bootstrap.is_init;
  if (const Status added = listens ? add_network(options) : Status(); !added) return added.error();
  trace::Sink& trace = settings_.trace ? static_cast<trace::Sink&>(told_) : silent_;
  auto world = real::AsioWorld::open(loop_, std::move(options), trace);
  if (!world) return world.error();
  world_ = std::move(*world);
  book_ = settings_.book;
  if (listens && book_[self].port == 0) book_[self].port = world_->transport_address().port;
  if (settings_.memory_mib_max) world_->world().memory->set_limit(*settings_.memory_mib_max << 20);
  return Ports{world_->world(), links_.emplace(*world_), book_, directory_->replica()};
}

Result<Transport*> ReplicaProcess::open_store(startup::PeerFinder& finder, Transport& /*plain*/) {
  driver_ = kind_.make_driver({settings_, loop_, *world_, book_, &finder});
  if (const Status opened = driver_->open(); !opened) return opened.error();
  return &driver_->transport();
}

std::vector<std::string> ReplicaProcess::own_hosts() const {
  std::vector<std::string> hosts{settings_.options.client_address.host};
  for (const Address& other : settings_.options.other_client_addresses) hosts.push_back(other.host);
  const auto own = settings_.book.find(settings_.options.log.identity.node);
  if (own != settings_.book.end()) hosts.push_back(own->second.host);
  std::erase_if(hosts, [](const std::string& host) { return !socket_path_of({host}).empty(); });
  return hosts;
}

void ReplicaProcess::run(const std::function<void(Yield&)>& task) {
  bool is_done = false;
  world_->world().tasks.spawn("start", [&](Yield& yield) {
    task(yield);
    is_done = true;
  });
  while (!loop_.run_until([&] { return is_done; }, startup::kListenFirst)) {
  }
}

Status ReplicaProcess::restore() {
  World& world = world_->world();
  const auto restored = kind_.restore == nullptr ? invalid("this kind of store has no backups")
                                                 : kind_.restore(world, settings_);
  if (!restored) {
    const Error& why = restored.error();
    return Error{why.code, "cannot restore the backup to " + settings_.data + ": " + why.detail,
                 why.by_system};
  }
  tell(world.self, "has restored the backup " + *restored);
  return {};
}

Result<replica::Replica*> ReplicaProcess::make_node(World& world, replica::ReplicaOptions options) {
  streams_ = std::make_unique<NotingStreams>(
      world.streams, [this](const Result<Address>& where) { listening(where); });
  node_world_.emplace(with_streams(world, *streams_));
  options.clients_max = std::min(options.clients_max, descriptors_for_clients());
  options.notice = [this](const Notice& notice) { notify(notice); };
  meters_.emplace(*node_world_, settings_.data);
  meters_->watch_certificates([this] { return tls_.check_certificates(); });
  std::unique_ptr<replica::Replica> made = driver_->make_node(meters_->world(), std::move(options));
  if (service::Front* const front = service::front_of(*made)) {
    front->add_metrics([this](service::MetricsText& text) {
      meters_->report(text);
      driver_->report(*meters_, text);
    });
  }
  replica_ = made.get();
  world_->start([&made](World&) { return std::move(made); });
  return replica_;
}

void ReplicaProcess::listening(const Result<Address>& where) {
  if (!where) leave(exit_of(where.error()), line_of(where.error()));
  addresses_.push_back(*where);
  if (addresses_.size() <= settings_.options.other_client_addresses.size()) return;
  if (const Status ready = driver_->before_ready(); !ready)
    leave(exit_of(ready.error()), line_of(ready.error()));
  std::string text;
  for (const Address& one : addresses_) text += (text.empty() ? "" : " and ") + text_of(one);
  announce_as_voter(text, world_->world().clock.now() + kVotesWithin);
  notify({Notice::Level::kInfo, "runs version " PLUMBLINE_VERSION});
  if (!directory_->warning().empty()) {
    tell(world_->world().self, directory_->warning(), Notice::Level::kWarning);
  }
  std::string ignored;
  for (const std::string& flag : settings_.without_effect) ignored += " " + flag;
  if (!ignored.empty()) {
    tell(world_->world().self, "accepts without effect:" + ignored, Notice::Level::kWarning);
  }
  driver_->after_ready();
  member_.begin(addresses_.front(), settings_.tls.clients.has_certificate(),
                std::bind_front(&real::Meters::count_ping, &*meters_));
  start_logbook();
}

// A script may write as soon as all nodes are ready, and a new cluster counts only its voters.
void ReplicaProcess::announce_as_voter(const std::string& addresses, Instant latest) {
  const replica::ReplicaOptions& options = replica_->options();
  World& world = world_->world();
  if (!options.hold() || raft::is_voter(replica_->core()->configuration(), options.self) ||
      world.clock.now() >= latest)
    return announce_ready(world.self, addresses);
  world.tasks.call_at(world.clock.now() + kLookAtVotersEvery,
                      [this, addresses, latest] { announce_as_voter(addresses, latest); });
}

void ReplicaProcess::notify(const Notice& notice) const {
  log_notice(settings_.options.log.identity.node, notice);
  settings_.console.logbook->note(notice);
}

void ReplicaProcess::start_logbook() {
  service::Front* const front = service::front_of(*replica_);
  if (front == nullptr || !meters_) return;
  const auto members = [this] {
    std::set<NodeId> all;
    for (const raft::Seat& seat : replica_->core()->configuration().seats) all.insert(seat.node);
    return all;
  };
  settings_.console.logbook->start({*meters_, *front, members});
}

void ReplicaProcess::wind_down(int signal) {
  if (stopping_) return;
  stopping_ = true;
  begin_to_stop(world_->world().self, signal);
  replica_->wind_down([this] { loop_.stop(); });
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
    member_.finder().pin(node, address);
    driver_->peer_listed(node, address);
  }
  tell(self, "has read " + settings_.peers_file + " again");
}

Result<bool> ReplicaProcess::serve() {
  ::signal(SIGPIPE, SIG_IGN);
  if (const Status started = member_.start(); !started) return started.error();
  if (settings_.release_backup) settings_.release_backup();
  std::vector<int> signals{SIGTERM, SIGINT};
  // Else it ends the process, as it does everywhere.
  if (!settings_.peers_file.empty() || settings_.tls.has_files()) signals.push_back(SIGHUP);
  loop_.on_signals(
      signals, [this](int signal) { signal == SIGHUP ? read_files_again() : wind_down(signal); });
  let_hang_up();
  loop_.run();
  world_->stop();
  return starts_again_;
}

Exit refuse_to_start(const Error& error) {
  log_line("error", line_of(error));
  return exit_of(error);
}

Status check_may_init(const ReplicaSettings& settings) {
  if (settings.bootstrap.expected != 0)
    return invalid(
        "a new cluster gets a new identity; replace --expect-cluster by --no-bootstrap here, and "
        "give the nodes the identity that this command prints");
  if (settings.naming && settings.backup)
    return invalid(
        "a member with the flags or defaults of etcd restores at its start; for `plumbd init`, add "
        "--no-bootstrap, and use --data, --listen and --listen-peers");
  if (settings.naming && settings.naming->membership.number() == 0)
    return invalid(
        "with these flags of etcd, a member waits for a running cluster; leave out --no-bootstrap, "
        "--join-to and --initial-cluster-state");
  return {};
}

Exit run_init(const StoreKind& kind, ReplicaSettings& settings, tls::NodeTls& tls) {
  settings.options.log.many_groups = kind.engine.has_many_groups;
  startup::Plan plan = plan_of(settings);
  ReplicaProcess process(kind, settings, plan, tls);
  const Result<std::uint64_t> identity = startup::create_cluster(plan, process);
  if (!identity) return refuse_to_start(identity.error());
  announce_cluster(*identity, settings.data);
  return Exit::kStopped;
}

}  // namespace

Exit run_replica(ReplicaSettings settings) {
  const StoreKind& kind = kind_named(settings.store);
  PLUMB_ASSERT(kind.make_driver != nullptr, "this kind of store has no Raft group");
  // A member that joins learns its number later.
  const auto notify = [&self = settings.options.log.identity.node](const Notice& notice) {
    log_notice(self, notice);
  };
  settings.options.notice = notify;
  Result<tls::NodeTls> tls = tls::NodeTls::open(settings.tls, kind.calls_servers, notify);
  if (!tls) return refuse_to_start(tls.error());
  Status usable = guard_public_addresses(settings);
  if (usable && settings.bootstrap.is_init) usable = check_may_init(settings);
  if (usable)
    usable = check_bootstrap(settings.bootstrap, settings.backup != nullptr,
                             settings.options.members.size() > 1 && !settings.joining);
  if (!usable) return refuse_to_start(usable.error());
  settings.console.logbook = std::make_shared<console::Logbook>();
  if (settings.bootstrap.is_init) return run_init(kind, settings, *tls);
  for (startup::Plan plan = plan_of(settings);;) {
    const Result<bool> restarts = ReplicaProcess(kind, settings, plan, *tls).serve();
    if (!restarts) return refuse_to_start(restarts.error());
    if (!*restarts) return Exit::kStopped;
  }
}

Exit run_or_refuse(const Result<ReplicaSettings>& settings, const char* program) {
  if (settings) return run_replica(*settings);
  log_refusal(settings.error().detail, program);
  return exit_of(settings.error());
}

void leave(Exit exit, const std::string& line) {
  log_line("error", line);
  flush_log();
  std::fflush(nullptr);
  ::_exit(static_cast<int>(exit));
}

}  // namespace plumbline::process
