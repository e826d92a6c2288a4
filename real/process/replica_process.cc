#include "real/process/replica_process.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <vector>

#include "nodes/log/owner.h"
#include "nodes/service/raft_front/raft_front.h"
#include "nodes/service/startup/introductions.h"
#include "nodes/service/startup/occasion.h"
#include "nodes/world/memory_budget.h"
#include "real/asio/asio_world.h"
#include "real/asio/data_directory.h"
#include "real/asio/loop.h"
#include "real/console/logbook.h"
#include "real/process/descriptors.h"
#include "real/process/log_line.h"
#include "real/process/node_flags.h"
#include "real/process/noting_streams.h"
#include "real/process/signals.h"
#include "real/process/stores/table.h"
#include "real/process/supervisor.h"
#include "real/process/tls_exposure.h"
#include "real/process/tls_routes.h"
#include "real/process/trace_log.h"
#include "real/tls/node_tls.h"

namespace plumbline::process {
namespace {

// In the store; see nodes/log/FORMAT.md.
constexpr const char* kLogReserve = "log/reserve";

void tell(NodeId self, const std::string& what, Notice::Level level = Notice::Level::kInfo) {
  log_notice(self, {level, what});
}

std::string line_of(const Error& error) {
  const bool is_refusal = error.code == Errc::kInvalid || error.code == Errc::kExists;
  return is_refusal ? error.sentence() : error.message();
}

class ReplicaProcess {
 public:
  ReplicaProcess(const StoreKind& kind, const ReplicaSettings& settings, tls::NodeTls& tls)
      : kind_(kind), settings_(settings), tls_(tls), book_(settings.book) {}

  Status open();
  Status prepare_start(bool is_first);
  // Returns whether the node wants to start again.
  bool run();

 private:
  startup::Joined joined() const { return settings_.joining.value_or(Joining()).joined; }
  replica::Group& group() { return *replica_->group(settings_.options.group); }
  startup::Callers listen_for_callers();
  Status restore();
  std::unique_ptr<Node> make_node(World& world);
  void listening(const Result<Address>& where);
  void wind_down(int signal);
  std::vector<std::string> own_hosts() const;
  void read_files_again();
  void read_peers_again();
  void notify(const Notice& notice) const;
  void start_logbook();

  const StoreKind& kind_;
  const ReplicaSettings& settings_;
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
  std::unique_ptr<startup::PeerFinder> finder_;
  std::unique_ptr<startup::Introductions> introductions_;
  std::unique_ptr<TlsRoutes> routes_;
  std::optional<World> node_world_;
  std::optional<real::Meters> meters_;
  std::unique_ptr<real::AsioWorld> world_;
  replica::Replica* replica_ = nullptr;  // of the node, which the world owns
  std::vector<Address> addresses_;       // where the node listens for clients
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
  options.serves_nodes = true;
  options.self = self;
  options.incarnation = directory_->incarnation();
  options.cluster = settings_.cluster;
  options.directory = directory_->store();
  options.listen = settings_.listen_peers;
  options.book = settings_.book;
  options.on_halt = [this, self](const std::string& reason) {
    if (replica_ != nullptr) driver_->before_halt(reason);
    leave(Exit::kHalted, "node " + std::to_string(self.value) + " halts: " + reason);
  };
  options.notice = [this](const Notice& notice) { notify(notice); };
  options.store = [this] { return replica_ == nullptr ? 0 : group().identity().value; };
  options.greeted = [this](NodeId peer, bool has_store) { finder_->note_hello(peer, has_store); };
  options.on_restart = [this](const std::string& reason) {
    notify({.text = "starts again: " + reason});
    starts_again_ = true;
    loop_.stop();
  };
  warn_of_hidden_names(settings_.book, self,
                       {settings_.listen_peers, settings_.options.client_address});
  trace::Sink& trace = settings_.trace ? static_cast<trace::Sink&>(told_) : silent_;
  auto world = real::AsioWorld::open(loop_, std::move(options), trace);
  if (!world) return world.error();
  world_ = std::move(*world);
  if (book_[self].port == 0) book_[self].port = world_->transport_address().port;
  if (settings_.memory_mib_max) world_->world().memory->set_limit(*settings_.memory_mib_max << 20);
  startup::PeerLinks& links = links_.emplace(*world_);
  finder_ = std::make_unique<startup::PeerFinder>(world_->world(), links, book_, joined());
  driver_ = kind_.make_driver({settings_, loop_, *world_, book_, finder_.get()});
  return driver_->open();
}

std::vector<std::string> ReplicaProcess::own_hosts() const {
  std::vector<std::string> hosts{settings_.options.client_address.host};
  for (const Address& other : settings_.options.other_client_addresses) hosts.push_back(other.host);
  const auto own = book_.find(settings_.options.log.identity.node);
  if (own != book_.end()) hosts.push_back(own->second.host);
  std::erase_if(hosts, [](const std::string& host) { return !socket_path_of({host}).empty(); });
  return hosts;
}

startup::Callers ReplicaProcess::listen_for_callers() {
  World& world = world_->world();
  startup::Callers callers;
  bool is_done = false;
  world.tasks.spawn("listen", [&](Yield& yield) {
    callers = startup::listen_for_callers(yield, world, settings_.options);
    is_done = true;
  });
  while (!loop_.run_until([&] { return is_done; }, startup::kListenFirst)) {
  }
  return callers;
}

Status ReplicaProcess::prepare_start(bool is_first) {
  startup::Occasion occasion{.listen = [this] { return listen_for_callers(); },
                             .backup = is_first ? settings_.backup.get() : nullptr,
                             .restore = [this] { return restore(); }};
  if (settings_.naming && settings_.naming->forces_new_cluster)
    occasion.force_new_cluster = [this] { return driver_->force_new_cluster(); };
  auto origin = startup::prepare_start(world_->world(), settings_.options, occasion);
  if (!origin) return origin.error();
  Status prepared = is_first ? driver_->prepare_first_start() : Status();
  introductions_ = std::make_unique<startup::Introductions>(world_->world(), driver_->transport(),
                                                            *finder_, std::move(*origin));
  return prepared;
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

std::unique_ptr<Node> ReplicaProcess::make_node(World& world) {
  streams_ = std::make_unique<NotingStreams>(
      world.streams, [this](const Result<Address>& where) { listening(where); });
  routes_ = std::make_unique<TlsRoutes>(*streams_, *introductions_, settings_.tls);
  node_world_.emplace(World{world.self, world.incarnation, world.clock, world.tasks,
                            *introductions_, *routes_, world.disk, world.random, world.workers,
                            world.trace, world.memory});
  replica::ReplicaOptions options = settings_.options;
  options.join = options.join || options.self != directory_->replica();
  options.self = directory_->replica();
  options.clients_max = std::min(options.clients_max, descriptors_for_clients());
  options.notice = [this](const Notice& notice) { notify(notice); };
  introductions_->complete(options);
  meters_.emplace(*node_world_, settings_.data);
  std::unique_ptr<replica::Replica> made = driver_->make_node(meters_->world(), std::move(options));
  if (service::Front* const front = service::front_of(*made)) {
    front->add_metrics([this](service::MetricsText& text) {
      meters_->report(text);
      driver_->report(*meters_, text);
    });
  }
  replica_ = made.get();
  introductions_->follow(group());
  return made;
}

void ReplicaProcess::listening(const Result<Address>& where) {
  if (!where) leave(exit_of(where.error()), line_of(where.error()));
  addresses_.push_back(*where);
  if (addresses_.size() <= settings_.options.other_client_addresses.size()) return;
  if (const Status ready = driver_->before_ready(); !ready)
    leave(exit_of(ready.error()), line_of(ready.error()));
  if (const Status own = check_joined_store(joined(), group(), settings_.data); !own)
    leave(Exit::kUsage, own.error().detail);
  std::string text;
  for (const Address& one : addresses_) text += (text.empty() ? "" : " and ") + text_of(one);
  announce_ready(world_->world().self, text);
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
  introductions_->begin(addresses_.front(), settings_.tls.clients.has_certificate(),
                        std::bind_front(&real::Meters::count_ping, &*meters_));
  start_logbook();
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
    finder_->pin(node, address);
    driver_->peer_listed(node, address);
  }
  tell(self, "has read " + settings_.peers_file + " again");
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
  const StoreKind& kind = kind_named(settings.store);
  PLUMB_ASSERT(kind.make_driver != nullptr, "this kind of store has no Raft group");
  // A member that joins learns its number later.
  const auto notify = [&self = settings.options.log.identity.node](const Notice& notice) {
    log_notice(self, notice);
  };
  settings.options.notice = notify;
  Result<tls::NodeTls> tls = tls::NodeTls::open(settings.tls, kind.calls_servers, notify);
  if (!tls) return refuse_to_start(tls.error());
  if (const Status safe = guard_public_addresses(settings); !safe) {
    return refuse_to_start(safe.error());
  }
  if (const Status joined = join_group(settings); !joined) return refuse_to_start(joined.error());
  settings.console.logbook = std::make_shared<console::Logbook>();
  if (kind.complete != nullptr) {
    const Status completed = kind.complete(settings, tls->encryption().peers);
    if (!completed) return refuse_to_start(completed.error());
  }
  for (bool is_first = true;; is_first = false) {
    ReplicaProcess process(kind, settings, *tls);
    Status opened = process.open();
    if (opened) opened = process.prepare_start(is_first);
    if (!opened) return refuse_to_start(opened.error());
    if (!process.run()) return Exit::kStopped;
  }
}

Exit run_or_refuse(const Result<ReplicaSettings>& settings, const char* program) {
  if (settings) return run_replica(*settings);
  log_refusal(settings.error().detail, program);
  return exit_of(settings.error());
}

void leave(Exit exit, const std::string& line) {
  log_line("error", line);
  std::fflush(nullptr);
  ::_exit(static_cast<int>(exit));
}

}  // namespace plumbline::process
