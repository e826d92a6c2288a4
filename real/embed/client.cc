#include "real/embed/client.h"

#include <algorithm>
#include <condition_variable>
#include <future>
#include <mutex>
#include <utility>

#include "nodes/log/owner.h"
#include "nodes/ring/backup.h"
#include "nodes/ring/membership.h"
#include "nodes/ring/node.h"
#include "nodes/world/memory_budget.h"
#include "real/asio/address.h"
#include "real/asio/data_directory.h"
#include "real/asio/loop.h"
#include "real/embed/setup.h"
#include "real/meters/meters.h"
#include "real/tls/node_tls.h"

namespace plumbline::embed {
namespace {

constexpr Duration kDeregisterPatience = seconds(3);
// A disk that damages all that is written must not be filled with abandoned folders.
constexpr int kRestartsMax = 3;

Outcome outcome_of(quorum::Outcome outcome) {
  switch (outcome) {
    case quorum::Outcome::kDone: return Outcome::kDone;
    case quorum::Outcome::kFailed: return Outcome::kNoQuorum;
    default: return Outcome::kUnknown;
  }
}

bool is_key(const std::string& key) { return !key.empty() && key.size() <= ring::kKeyBytesMax; }

Result<std::unique_ptr<real::DataDirectory>> open_ring_directory(const Options& options) {
  return real::DataDirectory::open(
      options.data,
      {.node = NodeId(options.node),
       .replica = ReplicaId(options.node),
       .cluster = options.cluster,
       .store = "ring"},
      {.allow_local_locks = options.allow_local_locks, .read_log_owner = log::read_owner});
}

}  // namespace

Result<std::uint64_t> create_ring(const Options& options) {
  Result<Setup> setup = understand(options);
  const auto directory = setup ? open_ring_directory(options) : setup.error();
  if (!directory) return directory.error();
  setup->ring.backup = options.backup;
  real::EventLoop loop;
  trace::NullSink silent;
  const auto machine = real::AsioWorld::open(
      loop, {.self = NodeId(options.node), .directory = (*directory)->store()}, silent);
  if (!machine) return machine.error();
  World& world = (*machine)->world();
  const auto storage =
      options.make_storage ? options.make_storage(world) : ring::make_disk_storage(world);
  Result<std::uint64_t> identity = Errc::kCrashed;
  world.tasks.spawn("ring.create", [&](Yield& yield) {
    identity = ring::create_ring(yield, world, *storage, setup->ring);
    loop.stop();
  });
  loop.run();
  (*machine)->stop();
  return identity;
}

const char* name_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::kDone: return "done";
    case Outcome::kKeyNotFound: return "not found";
    case Outcome::kNoQuorum: return "no quorum";
    case Outcome::kUnknown: return "unknown";
    case Outcome::kStopped: return "stopped";
    case Outcome::kInvalid: break;
  }
  return "invalid";
}

struct Client::Parts {
  enum class State : std::uint8_t { kStarting, kReady, kEnded };

  Status run();
  void take_signals();
  Status run_once();
  real::AsioWorldOptions world_options(const real::DataDirectory& directory);
  void become_ready(ring::Node* ready, const real::DataDirectory& directory);
  void wind_down();
  void set(State next) {
    const std::lock_guard lock(mutex);
    state = next;
    changed.notify_all();
  }
  // Calls `ask` on the node, and waits for it. kUnknown: the node has ended during the call.
  Outcome call(const std::function<Outcome(Yield&, ring::Node&)>& ask);

  const Options options;
  Result<Setup> setup = understand(options);

  // Of the node's thread.
  real::EventLoop loop;
  trace::NullSink silent;
  tls::NodeTls tls;
  std::optional<real::Meters> meters;
  std::unique_ptr<real::AsioWorld> world;
  ring::Node* node = nullptr;  // while it is ready
  std::string address;         // for clients
  std::optional<Error> halted;
  bool restarts = false;
  bool stops = false;
  bool was_ready = false;

  std::mutex mutex;
  std::condition_variable changed;
  State state = setup ? State::kStarting : State::kEnded;
};

Status Client::Parts::run() {
  if (!setup) return setup.error();
  setup->ring.refused = [this](const Error& error) { halted = error; };
  setup->http.listening = [this](const Listener& listener) {
    setup->http.listen.port = real::local_address(listener).port;  // also after a restart
    address = text_of(real::local_address(listener));
  };
  setup->http.report_process = [this](service::MetricsText& text) { meters->report(text); };
  setup->http.extend = [this](service::Front& front, ring::Node& own) {
    if (options.extend && meters) options.extend(front, own, *meters);
  };
  setup->ring.backup = options.backup;
  setup->ring.listen_first = ring::kListenFirst;
  take_signals();
  Result<tls::NodeTls> opened = tls::NodeTls::open(
      options.tls, setup->discovery_has_tls || setup->carrier_has_tls, options.notice);
  if (!opened) return opened.error();
  tls = std::move(*opened);
  for (int count = 0;; ++count) {
    Status ended = run_once();
    setup->ring.backup.reset();
    if (!std::exchange(restarts, false) || stops || count == kRestartsMax) return ended;
    setup->ring.notice({.text = "starts again: " + std::exchange(halted, std::nullopt)->detail});
  }
}

void Client::Parts::take_signals() {
  std::vector<int> signals = options.stop_signals;
  signals.insert(signals.end(), options.reload_signals.begin(), options.reload_signals.end());
  if (signals.empty()) return;
  loop.on_signals(signals, [this](int signal) {
    if (std::ranges::count(options.reload_signals, signal) > 0) return tls.read_again();
    if (options.stopping && !stops) options.stopping(signal);
    wind_down();
  });
}

real::AsioWorldOptions Client::Parts::world_options(const real::DataDirectory& directory) {
  real::AsioWorldOptions result;
  result.self = NodeId(options.node);
  result.incarnation = directory.incarnation();
  result.cluster = options.cluster;
  result.kind = "ring";
  result.directory = directory.store();
  result.notice = options.notice;
  result.store = [this] { return node == nullptr ? 0 : node->local().record().identity; };
  result.encryption = tls.encryption();
  result.connection_threads = options.connection_threads;
  if (!options.peers_by_http && !options.make_carrier) result.listen = setup->listen_peers;
  const auto end = [this](const std::string& reason) {
    if (!halted) halted = Error{Errc::kCrashed, reason};
    loop.stop();
  };
  result.on_halt = end;
  result.on_restart = [this, end](const std::string& reason) {
    restarts = true;
    end(reason);
  };
  return result;
}

Status Client::Parts::run_once() {
  const auto directory = open_ring_directory(options);
  if (!directory) return directory.error();
  Status certified =
      tls.make_certificates(options.data, {setup->http.listen.host, setup->listen_peers.host});
  if (!certified) return certified;
  trace::Sink& trace = options.trace == nullptr ? silent : *options.trace;
  auto made = real::AsioWorld::open(loop, world_options(**directory), trace);
  if (!made) return made.error();
  world = std::move(*made);
  if (options.memory_mib_max) world->world().memory->set_limit(*options.memory_mib_max << 20);
  ring::Node* starting = nullptr;
  world->start([&](World& machine) {
    World& ports = meters.emplace(machine, options.data).world();
    meters->watch_certificates([this] { return tls.check_certificates(); });
    auto own =
        std::make_unique<ring::Node>(ports, setup->ring, make_parts(options, *setup, *world, ports),
                                     [&] { become_ready(starting, **directory); });
    starting = own.get();
    return own;
  });
  loop.run();
  set(State::kStarting);
  node = nullptr;
  world->stop();
  // Lets the calls end that the node has not begun.
  bool drained = false;
  loop.post([&drained] { drained = true; });
  while (!loop.run_until([&drained] { return drained; }, seconds(1))) continue;
  world.reset();
  return halted ? Status(*halted) : Status();
}

void Client::Parts::become_ready(ring::Node* ready, const real::DataDirectory& directory) {
  if (world->halted()) return;
  node = ready;
  set(State::kReady);
  if (std::exchange(was_ready, true)) return;
  if (options.ready) options.ready(address);
  if (!directory.warning().empty()) setup->ring.notice({.text = directory.warning()});
}

void Client::Parts::wind_down() {
  if (std::exchange(stops, true)) return;
  if (node == nullptr) return loop.stop();
  loop.after(kDeregisterPatience, [this] { loop.stop(); });
  world->world().tasks.spawn("ring.stop", [this](Yield& yield) {
    node->deregister(yield);
    loop.stop();
  });
}

Outcome Client::Parts::call(const std::function<Outcome(Yield&, ring::Node&)>& ask) {
  std::promise<Outcome> promise;
  std::future<Outcome> outcome = promise.get_future();
  {
    std::unique_lock lock(mutex);
    changed.wait(lock, [this] { return state != State::kStarting; });
    if (state == State::kEnded) return Outcome::kStopped;
    loop.post([this, &ask, promise = std::move(promise)]() mutable {
      if (node == nullptr) return;
      world->world().tasks.spawn("embedded",
                                 [this, &ask, promise = std::move(promise)](Yield& yield) mutable {
                                   promise.set_value(ask(yield, *node));
                                 });
    });
  }
  try {
    return outcome.get();
  } catch (const std::future_error&) {
    return Outcome::kUnknown;
  }
}

Client::Client(Options options) : parts_(new Parts{.options = std::move(options)}) {}

Client::~Client() = default;

Status Client::status() const { return parts_->setup ? Status() : parts_->setup.error(); }

Status Client::start() {
  const Status ended = parts_->run();
  parts_->set(Parts::State::kEnded);
  return ended;
}

// Also when start() has not come so far yet.
void Client::stop() {
  parts_->loop.post([this] { parts_->wind_down(); });
}

GetResult<> Client::get(const std::string& key) {
  if (!is_key(key)) return {Outcome::kInvalid};
  GetResult<> result;
  result.outcome = parts_->call([&](Yield& yield, ring::Node& node) {
    ring::Answer answer = node.processor().get(yield, key);
    if (answer.outcome != quorum::Outcome::kDone) return outcome_of(answer.outcome);
    if (!answer.copy.value) return Outcome::kKeyNotFound;
    result.pair = {key, std::move(*answer.copy.value), answer.copy.version.time};
    return Outcome::kDone;
  });
  return result;
}

Outcome Client::add_or_update(const std::string& key, const std::string& value) {
  if (!is_key(key) || value.size() > ring::kValueBytesMax) return Outcome::kInvalid;
  return parts_->call([&](Yield& yield, ring::Node& node) {
    return outcome_of(node.processor().add_or_update(yield, key, value).outcome);
  });
}

Outcome Client::remove(const std::string& key) {
  if (!is_key(key)) return Outcome::kInvalid;
  return parts_->call([&](Yield& yield, ring::Node& node) {
    return outcome_of(node.processor().remove(yield, key).outcome);
  });
}

Metrics Client::metrics() {
  Metrics metrics;
  parts_->call([&](Yield&, ring::Node& node) {
    metrics = node.metrics();
    return Outcome::kDone;
  });
  return metrics;
}

Status Client::remove_member(std::uint32_t member) {
  Status begun = Error{Errc::kCrashed, "the client has stopped"};
  parts_->call([&](Yield& yield, ring::Node& node) {
    begun = node.membership().remove(yield, NodeId(member), std::nullopt);
    return Outcome::kDone;
  });
  return begun;
}

}  // namespace plumbline::embed
