#include "tests/bench/load.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/fiber/fiber.h"
#include "real/tls/context.h"
#include "scenarios/processes/launch/child_process.h"

namespace plumbline::bench {

Bytes make_value(std::size_t size) {
  static std::uint64_t words = 0;
  Bytes value;
  value.reserve(size + sizeof words);
  const std::size_t half = (size + 1) / 2;
  while (value.size() < half) append_number(value, mix(++words));
  value.resize(half);
  value.append(value, 0, size - half);
  return value;
}

const std::string& shared_certificate() {
  static const Scratch folder;
  static const std::string file = folder.path() + "/shared.pem";
  if (std::filesystem::exists(file)) return file;
  const auto openssl = harness::ChildProcess::start(
      {"/usr/bin/openssl",
       {"req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-subj",
        "/CN=bench", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", file + ".key", "-out",
        file},
       folder.path() + "/openssl.log"});
  if (!openssl) give_up(openssl.error().message());
  (*openssl)->wait();
  return file;
}

StoreClients::StoreClients(bool tls) : tls_(tls) {
  real::AsioWorldOptions options;
  options.self = NodeId(900);
  options.seed = 1;
  if (tls) {
    const std::string& file = shared_certificate();
    const auto context = std::make_shared<tls::Context>(tls::Context::Setup{
        .settings = {.cert_file = file, .key_file = file + ".key", .trusted_ca_file = file},
        .offers_http2 = true});
    if (const Status loaded = context->load(); !loaded) give_up(loaded.error().message());
    options.encryption.servers = context;
  }
  auto world = real::AsioWorld::open(loop_, std::move(options), silent_);
  if (!world) give_up(world.error().message());
  world_ = std::move(*world);
}

StoreClients::~StoreClients() { world_->stop(); }

void StoreClients::pass(double seconds) {
  loop_.run_until([] { return false; }, nanoseconds(static_cast<std::int64_t>(1e9 * seconds)));
}

void StoreClients::wait_until(const std::string& what, UniqueFunction<bool()> is_done,
                              Duration limit) {
  if (!loop_.run_until(std::move(is_done), limit)) give_up("no end of " + what);
}

void StoreClients::run(const std::string& what, const std::function<void(Yield&)>& task) {
  bool has_ended = false;
  world().tasks.spawn("task", [&](Yield& yield) {
    task(yield);
    has_ended = true;
  });
  wait_until(what, [&] { return has_ended; });
}

http2::Reply StoreClients::call(const Address& server, const std::string& method, Bytes request) {
  http2::Reply reply;
  run("a call of " + method, [&](Yield& yield) {
    http2::Client client(world(), server);
    reply = client.call(yield, method, std::move(request),
                        {.deadline = world().clock.now() + kCallMax});
  });
  return reply;
}

Load::Load(StoreClients& clients, std::size_t count, std::uint64_t operations,
           const MakeClient& make, OnFailure on_failure)
    : clients_(clients), running_(count), operations_(operations) {
  for (std::size_t i = 0; i < count; ++i) {
    clients.world().tasks.spawn("client", [this, make, i, on_failure](Yield& yield) {
      run_client(yield, make(i), on_failure);
      --running_;
    });
  }
}

Load::Load(StoreClients& clients, std::size_t count, std::uint64_t operations,
           const Operation& operation)
    : Load(clients, count, operations, [operation](std::size_t) { return operation; }) {}

void Load::run_client(Yield& yield, const Operation& operation, OnFailure on_failure) {
  for (bool is_first = true; next_ < operations_; is_first = false) {
    const auto attempt = [&, number = next_++] {
      const bool has_succeeded = operation(yield, number);
      if (!has_succeeded) ++failures_;
      return has_succeeded;
    };
    const auto begun = Steady::now();
    if (on_failure == OnFailure::kSkip ? attempt() : clients_.retry(yield, attempt)) {
      latencies_.push_back(1000 * seconds_since(begun));
    } else if (on_failure == OnFailure::kRetry) {
      give_up("a call has failed for a minute; see bench-*/*.log");
    }
    if (is_first) ++connected_;
  }
}

void Load::wait_until_all_have_begun() {
  clients_.wait_until("connecting", [this] { return connected_ >= running_; });
}

void Load::wait_for(std::uint64_t count) {
  clients_.wait_until("operations", [&] { return latencies_.size() >= count; });
}

double Load::finish() {
  clients_.wait_until("a load", [this] { return running_ == 0; });
  return 1000 * seconds_since(begun_);
}

void Load::stop() {
  operations_ = 0;
  finish();
}

std::vector<double> Load::take() {
  std::vector<double> taken = std::exchange(latencies_, {});
  std::sort(taken.begin(), taken.end());
  return taken;
}

}  // namespace plumbline::bench
