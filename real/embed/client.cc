#include "real/embed/client.h"

#include <algorithm>
#include <condition_variable>
#include <future>
#include <map>
#include <mutex>
#include <utility>

#include "nodes/ring/node.h"
#include "real/asio/address.h"
#include "real/asio/asio_world.h"
#include "real/asio/data_directory.h"
#include "real/asio/loop.h"

namespace plumbline::embed {
namespace {

Error invalid(std::string line) { return {Errc::kInvalid, std::move(line)}; }

Outcome outcome_of(quorum::Outcome outcome) {
  switch (outcome) {
    case quorum::Outcome::kDone: return Outcome::kDone;
    case quorum::Outcome::kFailed: return Outcome::kNoQuorum;
    default: return Outcome::kUnknown;
  }
}

}  // namespace

struct Client::Parts {
  enum class State : std::uint8_t { kNew, kReady, kEnded };

  Result<real::AsioWorldOptions> understand(ring::Options& ring) const;
  Status run();
  void set(State next) {
    const std::lock_guard lock(mutex);
    state = next;
    changed.notify_all();
  }
  // Lets calls end that the node has not begun.
  void end_calls();
  // Calls `ask` on the node, and waits for its answer. Nothing when the node does not run.
  using Ask = UniqueFunction<ring::Answer(Yield&, ring::Processor&)>;
  std::optional<ring::Answer> call(Ask ask);

  Options options;
  real::EventLoop loop;
  trace::NullSink silent;
  std::unique_ptr<real::DataDirectory> directory;
  std::unique_ptr<real::AsioWorld> world;
  std::optional<Error> halted;

  std::mutex mutex;
  std::condition_variable changed;
  State state = State::kNew;
};

Result<real::AsioWorldOptions> Client::Parts::understand(ring::Options& ring) const {
  real::AsioWorldOptions result;
  result.self = NodeId(options.node);
  result.cluster = options.cluster;
  result.notice = options.notice;
  for (const Member& member : options.members) {
    const auto address = real::parse_address(member.address);
    if (!address) return invalid("member " + member.name + ": " + address.error().detail);
    result.book[NodeId(member.node)] = *address;
    ring.members.push_back(
        {.node = NodeId(member.node), .name = member.name, .weight = member.weight});
  }
  const auto own = result.book.find(result.self);
  if (own == result.book.end()) {
    return invalid("node " + std::to_string(options.node) + " is not among the members");
  }
  result.listen = own->second;
  if (!options.listen_peers.empty()) {
    const auto peers = real::parse_address(options.listen_peers);
    if (!peers) return peers.error();
    result.listen = *peers;
  }
  const auto listen = real::parse_address(options.listen);
  if (!listen) return listen.error();
  ring.listen = *listen;
  ring.api_key = options.api_key;
  ring.copies = options.copies;
  ring.quorums = {.read = options.read_quorum, .write = options.write_quorum};
  ring.cluster = options.cluster;
  ring.clients_max = options.clients_max;
  ring.notice = options.notice;
  if (const auto problem = ring::problem_of(ring)) return invalid(*problem);
  return result;
}

Status Client::Parts::run() {
  ring::Options ring;
  auto world_options = understand(ring);
  if (!world_options) return world_options.error();
  auto opened = real::DataDirectory::open(options.data,
                                          {.node = world_options->self,
                                           .replica = ReplicaId(options.node),
                                           .cluster = options.cluster,
                                           .store = "ring"},
                                          {.allow_local_locks = options.allow_local_locks});
  if (!opened) return opened.error();
  directory = std::move(*opened);
  world_options->incarnation = directory->incarnation();
  world_options->directory = directory->store();
  world_options->on_halt = [this](const std::string& reason) {
    if (!halted) halted = Error{Errc::kCrashed, reason};
    loop.stop();
  };
  trace::Sink& trace = options.trace == nullptr ? silent : *options.trace;
  auto made = real::AsioWorld::open(loop, std::move(*world_options), trace);
  if (!made) return made.error();
  world = std::move(*made);
  ring.cannot_listen = [this](const Error& error) { halted = error; };
  ring.ready = [this](const Listener& listener) {
    set(State::kReady);
    if (options.ready) options.ready(real::text_of(real::local_address(listener)));
    if (options.notice && !directory->warning().empty()) {
      options.notice({Notice::Level::kWarning, directory->warning()});
    }
  };
  if (!options.stop_signals.empty()) {
    loop.on_signals(options.stop_signals, [this](int signal) {
      if (options.stopping) options.stopping(signal);
      loop.stop();
    });
  }
  world->start([&](World& ports) { return std::make_unique<ring::Node>(ports, std::move(ring)); });
  loop.run();
  set(State::kEnded);
  world->stop();
  end_calls();
  return halted ? Status(*halted) : Status();
}

std::optional<ring::Answer> Client::Parts::call(Ask ask) {
  std::future<ring::Answer> answer;
  {
    std::unique_lock lock(mutex);
    changed.wait(lock, [this] { return state != State::kNew; });
    if (state == State::kEnded) return std::nullopt;
    std::promise<ring::Answer> promise;
    answer = promise.get_future();
    loop.post([this, ask = std::move(ask), promise = std::move(promise)]() mutable {
      if (world->node() == nullptr) return;
      auto run = [this, ask = std::move(ask), promise = std::move(promise)](Yield& yield) mutable {
        promise.set_value(ask(yield, static_cast<ring::Node*>(world->node())->processor()));
      };
      world->world().tasks.spawn("embedded", std::move(run));
    });
  }
  try {
    return answer.get();
  } catch (const std::future_error&) {
    return ring::Answer{};  // the node has ended meanwhile
  }
}

void Client::Parts::end_calls() {
  bool ended = false;
  loop.post([&ended] { ended = true; });
  while (!loop.run_until([&ended] { return ended; }, seconds(1))) continue;
}

Client::Client(Options options) : parts_(new Parts{.options = std::move(options)}) {}

Client::~Client() = default;

Status Client::start() {
  const Status ended = parts_->run();
  parts_->set(Parts::State::kEnded);
  return ended;
}

// Also when start() has not come so far yet.
void Client::stop() {
  parts_->loop.post([this] { parts_->loop.stop(); });
}

GetResult Client::get(const std::string& key) {
  auto answer = parts_->call(
      [&](Yield& yield, ring::Processor& processor) { return processor.get(yield, key); });
  if (!answer) return {};
  GetResult result{.outcome = outcome_of(answer->outcome)};
  if (result.outcome != Outcome::kDone) return result;
  if (!answer->copy.value) return {.outcome = Outcome::kKeyNotFound};
  result.pair = {key, std::move(*answer->copy.value), answer->copy.version.time};
  return result;
}

Outcome Client::add_or_update(const std::string& key, const std::string& value) {
  const auto answer = parts_->call([&](Yield& yield, ring::Processor& processor) {
    return processor.add_or_update(yield, key, value);
  });
  return answer ? outcome_of(answer->outcome) : Outcome::kStopped;
}

Outcome Client::remove(const std::string& key) {
  const auto answer = parts_->call(
      [&](Yield& yield, ring::Processor& processor) { return processor.remove(yield, key); });
  return answer ? outcome_of(answer->outcome) : Outcome::kStopped;
}

}  // namespace plumbline::embed
