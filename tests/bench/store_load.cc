#include "tests/bench/store_load.h"

#include <optional>
#include <utility>

#include "nodes/fiber/fiber.h"
#include "nodes/world/address.h"
#include "real/tls/context.h"

namespace plumbline::bench {
namespace {

constexpr Duration kCallMax = seconds(30);
constexpr Duration kAgainAfter = milliseconds(10);
constexpr double kRepeatSecondsMax = 60;

}  // namespace

StoreClients::StoreClients(bool tls) : tls_(tls) {
  real::AsioWorldOptions options;
  options.self = NodeId(900);
  options.seed = 1;
  if (tls) {
    const auto context = std::make_shared<tls::Context>(
        tls::Context::Setup{.verifies_servers = false, .offers_http2 = true});
    if (const Status loaded = context->load(); !loaded) give_up(loaded.error().message());
    options.encryption.servers = context;
  }
  auto world = real::AsioWorld::open(loop_, std::move(options), silent_);
  if (!world) give_up(world.error().message());
  world_ = std::move(*world);
}

StoreClients::~StoreClients() { world_->stop(); }

http2::Reply StoreClients::call(const Address& server, const std::string& method, Bytes request) {
  std::optional<http2::Reply> reply;
  World& world = this->world();
  world.tasks.spawn("call", [&](Yield& yield) {
    http2::Client client(world, server);
    reply =
        client.call(yield, method, std::move(request), {.deadline = world.clock.now() + kCallMax});
  });
  loop_.run_until([&] { return reply.has_value(); }, kCallMax * 2);
  if (!reply) give_up("no end of a call of " + method);
  return std::move(*reply);
}

void StoreClients::pass(double seconds) {
  loop_.run_until([] { return false; }, nanoseconds(static_cast<std::int64_t>(1e9 * seconds)));
}

Load::Load(StoreClients& clients, const std::vector<Address>& servers, std::uint32_t count,
           Operation operation)
    : clients_(clients), operation_(std::move(operation)), running_(count) {
  for (std::uint32_t i = 0; i < count; ++i) {
    clients.world().tasks.spawn("client",
                                [this, server = servers[i % servers.size()]](Yield& yield) {
                                  run(yield, server);
                                  --running_;
                                });
  }
}

Load::~Load() {
  stop_ = true;
  clients_.loop_.run_until([this] { return running_ == 0; }, kCallMax * 2);
}

void Load::run(Yield& yield, const Address& server) {
  World& world = clients_.world();
  http2::Client client(world, server);
  const Call call = [&](const char* method, const Bytes& request) {
    for (const auto begun = Steady::now();;) {
      http2::Reply reply =
          client.call(yield, method, request, {.deadline = world.clock.now() + kCallMax});
      if (reply.status.ok()) return std::move(reply.message);
      if (seconds_since(begun) > kRepeatSecondsMax)
        give_up(text_of(server) + " has refused a call: " + reply.status.message);
      world.tasks.sleep_until(yield, world.clock.now() + kAgainAfter);
    }
  };
  for (bool is_first = true; !stop_; is_first = false) {
    const auto begun = Steady::now();
    if (!operation_(call)) return;
    begun_ += is_first ? 1 : 0;
    latencies_.push_back(1000 * seconds_since(begun));
  }
}

void Load::wait_until_all_have_begun() {
  while (begun_ < running_) clients_.pass(0.001);
}

void Load::finish(std::uint64_t count) {
  while (latencies_.size() < count) clients_.pass(0.001);
}

std::vector<double> Load::take() {
  std::vector<double> taken = std::exchange(latencies_, {});
  std::sort(taken.begin(), taken.end());
  return taken;
}

}  // namespace plumbline::bench
