#include "scenarios/workload/stalling_streams.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "nodes/fiber/sync.h"
#include "scenarios/workload/reach.h"

namespace plumbline::scenarios {
namespace {

constexpr trace::Kind kStopsWriting{"client.stops_writing",
                                    "sends only {a} of {b} bytes, and leaves the connection open"};
constexpr trace::Kind kStopsReading{"client.stops_reading",
                                    "stops reading a connection, and leaves it open"};
constexpr trace::Kind kReadsSlowly{"client.reads_slowly", "begins to read a connection slowly"};

constexpr std::size_t kSlowReadBytes = 2048;
constexpr Duration kSlowReadPause = milliseconds(10);
constexpr Duration kRefusedAfter = milliseconds(1);
constexpr Duration kLookForPeaceEvery = milliseconds(250);

// What the connections of one client share.
struct Stalls {
  ClientContext context;
  std::uint64_t writes = 0;
};

class StallingStream final : public Stream {
 public:
  StallingStream(std::shared_ptr<Stalls> stalls, std::unique_ptr<Stream> stream)
      : stalls_(std::move(stalls)), world_(stalls_->context.world), stream_(std::move(stream)) {}
  ~StallingStream() override {
    if (reading_ && stream_) stream_->reset();
  }
  StallingStream(const StallingStream&) = delete;
  StallingStream& operator=(const StallingStream&) = delete;

  // Another fiber does the reading, so that abandon() can end this call without a reset.
  Result<std::size_t> read(Yield& yield, std::span<char> into) override {
    if (is_slow_ && !stalls_->context.faults_over) {
      world_.tasks.sleep_until(yield, world_.clock.now() + kSlowReadPause);
      into = into.first(std::min(into.size(), kSlowReadBytes));
    }
    if (!stream_) return given_up();
    const auto reading = std::make_shared<Reading>();
    reading->bytes.resize(into.size());
    reading_ = reading;
    world_.tasks.spawn("read", [reading, stream = stream_](Yield& its) {
      reading->count = stream->read(its, reading->bytes);
      reading->ended.set();
    });
    reading->ended.wait(yield);
    reading_.reset();
    if (reading->count) std::copy_n(reading->bytes.begin(), *reading->count, into.begin());
    return reading->count;
  }

  Status write(Yield& yield, BytesView bytes) override {
    if (!stream_) return given_up();
    const ClientContext& context = stalls_->context;
    const auto key = [&, n = stalls_->writes++](const char* purpose) {
      return Key(purpose).with(context.slot.id).with(world_.incarnation.value).with(n);
    };
    const auto ppm = static_cast<std::uint64_t>(context.slot.spec.stall_ppm.low);
    if (context.faults_over || bytes.empty() || !context.random.chance(key("stall"), ppm)) {
      return stream_->write(yield, bytes);
    }
    switch (context.random.below(key("stall.kind"), 3)) {
      case 0: {
        const std::size_t sent = context.random.below(key("stall.bytes"), bytes.size());
        world_.trace.emit(kStopsWriting, sent, bytes.size());
        return abandon(yield, bytes.substr(0, sent));
      }
      case 1: world_.trace.emit(kStopsReading); return abandon(yield, bytes);
      default:
        world_.trace.emit(kReadsSlowly);
        is_slow_ = true;
        return stream_->write(yield, bytes);
    }
  }

  void finish_writing() override {
    if (stream_) stream_->finish_writing();
  }
  void reset() override {
    if (stream_) stream_->reset();
  }

 private:
  static Error given_up() { return {Errc::kReset, "the client has abandoned the connection"}; }

  struct Reading {
    Bytes bytes;
    Result<std::size_t> count = given_up();
    fiber::Event ended;
  };

  Status abandon(Yield& yield, BytesView last_bytes) {
    Status written = stream_->write(yield, last_bytes);
    if (!written) return written;
    world_.tasks.spawn("stall", [context = stalls_->context,
                                 stream = std::exchange(stream_, nullptr)](Yield& its) {
      World& world = context.world;
      if (context.slot.spec.gives_up) fiber::Event().wait(its);
      while (!context.faults_over)
        world.tasks.sleep_until(its, world.clock.now() + kLookForPeaceEvery);
      stream->reset();
    });
    if (reading_) reading_->ended.set();
    return written;
  }

  const std::shared_ptr<Stalls> stalls_;
  World& world_;
  std::shared_ptr<Stream> stream_;  // null once it is abandoned
  std::shared_ptr<Reading> reading_;
  bool is_slow_ = false;
};

// Empty: the client knows all.
std::vector<Server> known_servers(const ClientContext& context) {
  const std::optional<Range>& few = context.slot.spec.servers_known;
  std::vector<Server> known;
  for (const Server& server : context.servers) {
    if (few && is_among_servers(server.node, few, context.slot, context.scenario))
      known.push_back(server);
  }
  return known;
}

class StallingClient final : public Node, private Streams {
 public:
  StallingClient(const Workload& workload, ClientContext context, World& world)
      : stalls_(std::make_shared<Stalls>(Stalls{context})),
        world_{world.self, world.incarnation, world.clock,  world.tasks,   world.transport,
               *this,      world.disk,        world.random, world.workers, world.trace},
        known_(known_servers(context)),
        client_(workload.make_client({world_, context.slot, context.recorder, context.random,
                                      context.scenario, known_.empty() ? context.servers : known_,
                                      context.faults_over})) {}

  const Node* client() const { return client_.get(); }

 private:
  Result<std::unique_ptr<Listener>> listen(const Address& address) override {
    return stalls_->context.world.streams.listen(address);
  }

  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override {
    const ClientContext& context = stalls_->context;
    const WorkloadSpec& spec = context.slot.spec;
    const auto server = std::ranges::find(context.servers, address, &Server::address);
    if (server != context.servers.end() &&
        !is_among_servers(server->node, spec.servers_reached, context.slot, context.scenario)) {
      world_.tasks.sleep_until(yield, world_.clock.now() + kRefusedAfter);
      return Error{Errc::kRefused, "no route to " + address.host};
    }
    auto stream = context.world.streams.connect(yield, address);
    if (stream && spec.stall_ppm.low != 0)
      *stream = std::make_unique<StallingStream>(stalls_, std::move(*stream));
    return stream;
  }

  const std::shared_ptr<Stalls> stalls_;
  World world_;
  const std::vector<Server> known_;
  const std::unique_ptr<Node> client_;
};

}  // namespace

std::unique_ptr<Node> make_client_with_stalls(const Workload& workload, ClientContext context) {
  const WorkloadSpec& spec = context.slot.spec;
  if (spec.stall_ppm.low == 0 && !spec.servers_known && !spec.servers_reached)
    return workload.make_client(context);
  return std::make_unique<StallingClient>(workload, context, context.world);
}

const Node* workloads_client(const Node* client) {
  const auto* const stalling = dynamic_cast<const StallingClient*>(client);
  return stalling == nullptr ? client : stalling->client();
}

}  // namespace plumbline::scenarios
