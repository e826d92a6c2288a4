#include "real/asio/asio_world.h"

#include <sys/random.h>

#include <cstdio>

#include "nodes/base/hash.h"
#include "nodes/world/memory_budget.h"
#include "real/asio/clock.h"
#include "real/asio/connection_threads.h"
#include "real/asio/disk.h"
#include "real/asio/life.h"
#include "real/asio/loop.h"
#include "real/asio/machine_memory.h"
#include "real/asio/random.h"
#include "real/asio/streams.h"
#include "real/asio/tasks.h"
#include "real/asio/transport.h"
#include "real/asio/workers.h"

namespace plumbline::real {
namespace {

// A peer calls again within a second.
constexpr Duration kFailedHandshakeCounts = seconds(3);
constexpr Duration kCheckDirectoryEvery = milliseconds(250);

std::uint64_t seed_of_system() {
  std::uint64_t seed = 0;
  const ssize_t got = ::getrandom(&seed, sizeof seed, 0);
  PLUMB_ASSERT(got == static_cast<ssize_t>(sizeof seed));
  return seed;
}

// So that a node started twice with one seed does not repeat itself.
std::uint64_t seed_of(const AsioWorldOptions& options) {
  const std::uint64_t given = options.seed ? *options.seed : seed_of_system();
  return combine(combine(given, options.self.value), options.incarnation.value);
}

void print_halt(NodeId node, const std::string& reason) {
  std::fprintf(stderr, "node n%u halts: %s\n", node.value, reason.c_str());
}

}  // namespace

struct AsioWorld::Parts {
  Parts(EventLoop& loop, AsioWorldOptions given, fiber::StackPool& stacks);

  AsioWorldOptions options;
  std::shared_ptr<Life> life;
  AsioClock clock;
  AsioTasks tasks;
  std::unique_ptr<AsioConnectionThreads> connection_threads;  // may be null
  AsioStreams streams;
  TlsConnector tls_streams{streams};
  AsioRandom random;
  std::unique_ptr<AsioTransport> transport;
  std::unique_ptr<Disk> disk;
  AsioDisk* directory = nullptr;  // the same, unless the world has none
  AsioWorkers workers;            // ends first: its threads use the others
  std::unique_ptr<fiber::StackPool> own_stacks;
  std::optional<World> world;
  std::optional<World> tls_world;
  std::unique_ptr<Node> node;
  std::optional<Instant> handshake_failed_at;

  Status open_ports(trace::Sink& trace);
  void watch_directory(Yield& yield);
  void ended(AsioTasks::End how, const std::string& reason);
};

AsioWorld::Parts::Parts(EventLoop& loop, AsioWorldOptions given, fiber::StackPool& stacks)
    : options(std::move(given)),
      life(std::make_shared<Life>(loop.context(), stacks)),
      tasks(life, clock,
            [this](AsioTasks::End how, const std::string& reason) { ended(how, reason); }),
      streams(life, tasks, clock, options.encryption),
      random(seed_of(options)),
      workers(life) {}

Status AsioWorld::Parts::open_ports(trace::Sink& trace) {
  const auto takes_streams = [this] { return options.serves_nodes && streams.has_listener(); };
  const auto take_stream = [this](PeerSocket& socket) { streams.take_in(socket); };
  const auto handshake_failed = [this] { handshake_failed_at = clock.now(); };
  auto opened = AsioTransport::open({.self = options.self,
                                     .incarnation = options.incarnation,
                                     .cluster = options.cluster,
                                     .listen = options.listen,
                                     .book = options.book,
                                     .queue_bytes_max = options.queue_bytes_max,
                                     .seed = random.bits(Key("asio.transport")),
                                     .notice = options.notice,
                                     .ciphers = options.encryption.peers,
                                     .takes_streams = takes_streams,
                                     .take_stream = take_stream,
                                     .store = options.store,
                                     .greeted = options.greeted,
                                     .handshake_failed = handshake_failed,
                                     .kind = options.kind},
                                    life, trace);
  if (!opened) return opened.error();
  transport = std::move(*opened);
  streams.set_transport(*transport);
  if (options.directory.empty()) {
    disk = std::make_unique<NoDisk>();
  } else {
    auto root = AsioDisk::open_root(options.directory, life);
    if (!root) return root.error();
    directory = root->get();
    disk = std::move(*root);
  }
  if (options.connection_threads) {
    auto threads = AsioConnectionThreads::start(*options.connection_threads, life, clock);
    if (!threads) return threads.error();
    connection_threads = std::move(*threads);
  }
  world.emplace(World{
      options.self, options.incarnation, clock, tasks, *transport, streams, *disk, random, workers,
      trace, std::make_shared<MemoryBudget>(default_memory_budget()), connection_threads.get()});
  tls_world.emplace(World{options.self, options.incarnation, clock, tasks, *transport, tls_streams,
                          *disk, random, workers, trace, world->memory, connection_threads.get()});
  return {};
}

// Open files outlive their names. A node that went on would acknowledge writes that its next start
// does not find.
void AsioWorld::Parts::watch_directory(Yield& yield) {
  do {
    tasks.sleep_until(yield, clock.now() + kCheckDirectoryEvery);
  } while (!directory->has_lost_root(yield));
  tasks.halt("its directory " + options.directory +
             " was removed or replaced; put it back, or start the node on an empty one so that the "
             "others rebuild it");
}

// A halted node no longer answers its peers; a connection that stayed open would look like a slow
// one.
void AsioWorld::Parts::ended(AsioTasks::End how, const std::string& reason) {
  transport->close();
  if (connection_threads) connection_threads->stop();
  if (how == AsioTasks::End::kRestart && options.on_restart) return options.on_restart(reason);
  if (options.on_halt) return options.on_halt(reason);
  print_halt(options.self, reason);
}

AsioWorld::AsioWorld(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

Result<std::unique_ptr<AsioWorld>> AsioWorld::open(EventLoop& loop, AsioWorldOptions options,
                                                   trace::Sink& trace) {
  auto own = options.stacks == nullptr ? std::make_unique<fiber::StackPool>() : nullptr;
  fiber::StackPool& stacks = own ? *own : *options.stacks;
  auto parts = std::make_unique<Parts>(loop, std::move(options), stacks);
  parts->own_stacks = std::move(own);
  if (Status opened = parts->open_ports(trace); !opened) return opened.error();
  return std::unique_ptr<AsioWorld>(new AsioWorld(std::move(parts)));
}

AsioWorld::~AsioWorld() { stop(); }

World& AsioWorld::world() { return *parts_->world; }
World& AsioWorld::tls_world() { return *parts_->tls_world; }

Result<std::unique_ptr<Listener>> AsioWorld::listen_aside(const Address& address, bool has_tls) {
  return parts_->streams.listen_aside(address, has_tls);
}

void AsioWorld::start(Factory factory) {
  PLUMB_ASSERT(parts_->node == nullptr);
  PLUMB_ASSERT(!parts_->life->scheduler().in_fiber());
  parts_->node = factory(*parts_->world);
  if (parts_->directory == nullptr) return;
  parts_->tasks.spawn("directory", [this](Yield& yield) { parts_->watch_directory(yield); });
}

Node* AsioWorld::node() { return parts_->node.get(); }

void AsioWorld::stop() {
  if (parts_->connection_threads) parts_->connection_threads->stop();
  parts_->life->end();
  if (parts_->connection_threads) parts_->connection_threads->end_loans();
  parts_->transport->close();
  parts_->tasks.close();
  parts_->node.reset();
}

bool AsioWorld::halted() const { return !parts_->life->alive(); }
Address AsioWorld::transport_address() const { return parts_->transport->address(); }
void AsioWorld::set_peer(NodeId peer, const Address& address) {
  parts_->transport->set_peer(peer, address);
}
bool AsioWorld::has_double_at(Yield& yield, const Address& address, Duration patience) {
  auto has_answered = parts_->transport->look_for_double(address);
  const Instant end = world().clock.now() + patience;
  while (!has_answered() && world().clock.now() < end)
    world().tasks.sleep_until(yield, world().clock.now() + milliseconds(10));
  return has_answered();
}
bool AsioWorld::has_failed_handshake() const {
  const std::optional<Instant>& last = parts_->handshake_failed_at;
  return last && parts_->clock.now() < *last + kFailedHandshakeCounts;
}
void AsioWorld::remove_peer(NodeId peer) { parts_->transport->remove_peer(peer); }
bool AsioWorld::connected(NodeId peer) const { return parts_->transport->connected(peer); }

}  // namespace plumbline::real
