#include "real/process/replica_process.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <vector>

#include "nodes/controller/restore.h"
#include "nodes/discovery/node.h"
#include "nodes/partition/node.h"
#include "real/asio/asio_world.h"
#include "real/asio/data_directory.h"
#include "real/asio/loop.h"
#include "real/console/nodes.h"
#include "real/process/descriptors.h"
#include "real/process/introductions.h"
#include "real/process/log_line.h"
#include "real/process/node_flags.h"
#include "real/process/noting_streams.h"
#include "real/process/signals.h"
#include "real/process/trace_log.h"

namespace plumbline::process {
namespace {

// In the store; see nodes/log/FORMAT.md.
constexpr const char* kLogReserve = "log/reserve";
constexpr Duration kIntroduceEvery = milliseconds(500);

// At once: nothing of the process may go on once its node could not.
[[noreturn]] void leave(Exit exit, const std::string& line) {
  log_line("error", line);
  std::fflush(nullptr);
  ::_exit(static_cast<int>(exit));
}

void tell(NodeId self, const std::string& what, Notice::Level level = Notice::Level::kInfo) {
  log_notice(self, {level, what});
}

// The detail of a refusal is a whole sentence; of other errors it says where.
std::string line_of(const Error& error) {
  const bool refusal = error.code == Errc::kInvalid || error.code == Errc::kExists;
  return refusal && !error.detail.empty() ? error.detail : error.message();
}

class ReplicaProcess {
 public:
  explicit ReplicaProcess(const ReplicaSettings& settings)
      : settings_(settings), book_(settings.book) {}

  Status open();
  Status restore();
  // Returns whether the node wants to start again.
  bool run();

 private:
  std::unique_ptr<Node> make_node(World& world);
  void listening(const Result<Address>& where);
  void wind_down(int signal);
  void read_peers_again();
  std::map<NodeId, replica::NodeAddresses> nodes() const;
  void introduce();
  replica::Replica* replica() { return static_cast<replica::Replica*>(world_->node()); }

  const ReplicaSettings& settings_;
  std::map<NodeId, Address> book_;  // as the transport has it
  std::unique_ptr<real::DataDirectory> directory_;
  trace::NullSink silent_;
  TraceLog told_;
  real::EventLoop loop_;
  // Before the world, whose node uses them to its end.
  std::unique_ptr<NotingStreams> streams_;
  std::unique_ptr<Introductions> introductions_;
  std::optional<World> node_world_;
  std::unique_ptr<real::AsioWorld> world_;
  std::vector<Address> addresses_;  // where the node listens for clients
  bool stopping_ = false;
  bool starts_again_ = false;
};

Status ReplicaProcess::open() {
  const NodeId self = settings_.options.log.identity.node;
  auto directory = real::DataDirectory::open(
      settings_.data,
      {.node = self,
       .replica = settings_.options.self,
       .cluster = settings_.cluster,
       .store = settings_.store},
      {.allow_local_locks = settings_.allow_local_locks, .spare = kLogReserve});
  if (!directory) return directory.error();
  directory_ = std::move(*directory);
  real::AsioWorldOptions options;
  options.self = self;
  options.incarnation = directory_->incarnation();
  options.cluster = settings_.cluster;
  options.directory = directory_->store();
  options.listen = settings_.listen_peers;
  options.book = settings_.book;
  options.on_halt = [self](const std::string& reason) {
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
  return {};
}

Status ReplicaProcess::restore() {
  World& world = world_->world();
  const auto revision = controller::restore_store(world, settings_.options, *settings_.backup);
  if (!revision) {
    const Error& why = revision.error();
    return Error{why.code, "cannot restore the backup to " + settings_.data + ": " + why.detail,
                 why.by_system};
  }
  tell(world.self, "has restored the backup as revision " + std::to_string(revision->value));
  return {};
}

std::unique_ptr<Node> ReplicaProcess::make_node(World& world) {
  streams_ = std::make_unique<NotingStreams>(
      world.streams, [this](const Result<Address>& where) { listening(where); });
  introductions_ = std::make_unique<Introductions>(world.transport, world.self);
  node_world_.emplace(World{world.self, world.incarnation, world.clock, world.tasks,
                            *introductions_, *streams_, world.disk, world.random, world.workers,
                            world.trace});
  replica::ReplicaOptions options = settings_.options;
  options.clients_max = std::min(options.clients_max, descriptors_for_clients());
  options.notice = [self = world.self](const Notice& notice) { log_notice(self, notice); };
  options.nodes = [this] { return nodes(); };
  if (settings_.store == "mvcc") {
    return console::make_mvcc(*node_world_, std::move(options), settings_.mvcc, settings_.console);
  }
  if (settings_.store == "controller") {
    return console::make_controller(*node_world_, std::move(options), settings_.controller,
                                    settings_.console);
  }
  if (settings_.store == "discovery") {
    return discovery::make_node(*node_world_, std::move(options), settings_.discovery_api_key);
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
  std::string text;
  for (const Address& one : addresses_) text += (text.empty() ? "" : " and ") + text_of(one);
  std::printf("ready: node %u serves clients on %s\n", world_->world().self.value, text.c_str());
  std::fflush(stdout);
  tell(world_->world().self, "runs version " PLUMBLINE_VERSION);
  if (!directory_->warning().empty()) {
    tell(world_->world().self, directory_->warning(), Notice::Level::kWarning);
  }
  introductions_->set_own(addresses_.front());
  introduce();
}

void ReplicaProcess::wind_down(int signal) {
  if (stopping_) return;
  stopping_ = true;
  begin_to_stop(world_->world().self, signal);
  replica()->wind_down([this] { loop_.stop(); });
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
  if (!settings_.peers_file.empty()) signals.push_back(SIGHUP);
  loop_.on_signals(
      signals, [this](int signal) { signal == SIGHUP ? read_peers_again() : wind_down(signal); });
  let_hang_up();
  world_->start([this](World& world) { return make_node(world); });
  loop_.run();
  world_->stop();
  return starts_again_;
}

}  // namespace

Exit run_replica(const ReplicaSettings& settings) {
  for (bool is_first = true;; is_first = false) {
    ReplicaProcess process(settings);
    Status opened = process.open();
    if (opened && is_first && settings.backup) opened = process.restore();
    if (!opened) {
      log_line("error", line_of(opened.error()));
      return exit_of(opened.error());
    }
    if (!process.run()) return Exit::kStopped;
  }
}

}  // namespace plumbline::process
