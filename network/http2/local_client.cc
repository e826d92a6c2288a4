#include "network/http2/local_client.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "network/http2/canceller.h"
#include "network/http2/connection.h"
#include "network/http2/parts.h"
#include "nodes/base/base64.h"
#include "nodes/fiber/sync.h"
#include "nodes/world/certified_stream.h"

namespace plumbline::http2 {
namespace {

// The calls of a connection share its limit for unread answers. A reply is read at once, but the
// reader of a stream may be slow.
constexpr std::size_t kRepliesPerConnection = 256;
constexpr std::size_t kStreamsPerConnection = 8;

// One direction of a connection. The flow control of HTTP/2 limits its size.
struct Pipe {
  Bytes bytes;
  std::size_t taken = 0;
  bool finished = false;
  bool broken = false;
  fiber::Event changed;
};

class PipeEnd final : public LocalStream {
 public:
  PipeEnd(std::shared_ptr<Pipe> in, std::shared_ptr<Pipe> out)
      : in_(std::move(in)), out_(std::move(out)) {}
  ~PipeEnd() override {
    if (!in_->finished || !out_->finished) reset();
  }

  Result<std::size_t> read(Yield& yield, std::span<char> into) override {
    return yield.run_steps([&] { return read_or_rest(yield, into); });
  }
  Result<std::size_t> read_or_rest(Yield& yield, std::span<char> into) override {
    if (in_->bytes.empty() && !in_->finished && !in_->broken) in_->changed.rest(yield);
    if (in_->broken) return Errc::kReset;
    const std::size_t size = in_->bytes.copy(into.data(), into.size(), in_->taken);
    in_->taken += size;
    if (in_->taken == in_->bytes.size()) {
      Bytes().swap(in_->bytes);
      in_->taken = 0;
    }
    return size;
  }
  Status write(Yield& /*yield*/, BytesView bytes) override {
    if (out_->broken) return Errc::kReset;
    out_->bytes.append(bytes);
    out_->changed.set();
    return {};
  }
  void finish_writing() override {
    out_->finished = true;
    out_->changed.set();
  }
  void reset() override {
    in_->broken = out_->broken = true;
    in_->changed.set();
    out_->changed.set();
  }

 private:
  std::shared_ptr<Pipe> in_;
  std::shared_ptr<Pipe> out_;
};

constexpr char kCertifiedName[] = "plumbline-certified-bin";

// The metadata may come from a client, which must not name itself.
CallOptions with_certified_name(CallOptions options, const std::string& name) {
  std::erase_if(options.metadata, [](const auto& one) { return one.first == kCertifiedName; });
  if (!name.empty()) options.metadata.emplace_back(kCertifiedName, encode_base64(name));
  return options;
}

// REQUIRES: the client is in a pool.
std::size_t calls_of(const std::shared_ptr<Client>& client) { return client.use_count() - 1; }

// For one call, which may outlive the pool.
std::shared_ptr<Client> lend(const std::shared_ptr<Client>& client,
                             const std::weak_ptr<std::vector<std::shared_ptr<Client>>>& from) {
  return {client.get(), [client, from](Client*) {
            const auto pool = from.lock();
            if (pool != nullptr && pool->size() > 1 && calls_of(client) == 1)
              std::erase(*pool, client);
          }};
}

// The result shares the ownership of its client.
std::shared_ptr<ClientCall> begin_with(Yield& yield, const std::shared_ptr<Client>& client,
                                       const std::string& method, const CallOptions& options) {
  using Open = std::pair<std::shared_ptr<Client>, ClientCall>;
  const auto open = std::make_shared<Open>(client, client->begin(yield, method, options));
  return {open, &open->second};
}

}  // namespace

std::string certified_name_of(const ServerCall& call) {
  const std::string* const name = find(call.metadata(), kCertifiedName);
  if (name == nullptr || dynamic_cast<const PipeEnd*>(&call.stream()) == nullptr)
    return peer_name_of(call.stream());
  return decode_base64(*name).value_or("");
}

LocalClient::LocalClient(World& world, Server& server)
    : world_{world.self, world.incarnation, world.clock,   world.tasks, world.transport, *this,
             world.disk, world.random,      world.workers, world.trace, memory_of(world)},
      server_(server) {}

Reply LocalClient::call(Yield& yield, const std::string& method, Bytes request,
                        const CallOptions& options, const std::string& certified) {
  const std::shared_ptr<Client> client = take_from(for_replies_, kRepliesPerConnection);
  return client->call(yield, method, std::move(request), with_certified_name(options, certified));
}

std::shared_ptr<ClientCall> LocalClient::begin(Yield& yield, const std::string& method,
                                               const CallOptions& options,
                                               const std::string& certified) {
  return begin_with(yield, take_from(for_streams_, kStreamsPerConnection), method,
                    with_certified_name(options, certified));
}

LocalClient::Beginning LocalClient::call_for_parts(Yield& yield, const std::string& method,
                                                   Bytes request, const CallOptions& options,
                                                   const std::string& certified) {
  const std::shared_ptr<Client> client = take_from(for_replies_, kRepliesPerConnection);
  std::shared_ptr<ClientCall> call =
      begin_with(yield, client, method, accepting_parts(with_certified_name(options, certified)));
  const Canceller canceller(world_, *call, options);
  call->write(yield, std::move(request));
  call->finish_writing();
  std::optional<Bytes> message = call->read(yield);
  if (message && length_announced_by(*message)) {
    std::erase(*for_replies_, client);  // later replies must not wait for the reader of the parts
    return {{.message = std::move(*message)}, std::move(call)};
  }
  GrpcStatus status = call->wait_for_status(yield);
  if (status.ok() && !message) status = {GrpcCode::kInternal, "the response has no message"};
  return {{.status = std::move(status),
           .unprocessed = call->unprocessed(),
           .message = std::move(message).value_or(""),
           .room = call->room_of_message()}};
}

std::shared_ptr<Client> LocalClient::take_from(const std::shared_ptr<Pool>& pool,
                                               std::size_t calls_max) {
  for (const std::shared_ptr<Client>& client : *pool) {
    // The budget decides whose turn it is, so no reply may queue within a connection.
    if (calls_of(client) < calls_max && !client->waits_for_room()) return lend(client, pool);
  }
  ClientOptions options;
  options.limits.long_message_bytes = SIZE_MAX;  // so that no call waits for the reader of another
  pool->push_back(std::make_shared<Client>(world_, Address{"localhost", 0}, options));
  return lend(pool->back(), pool);
}

Result<std::unique_ptr<Listener>> LocalClient::listen(const Address& /*address*/) {
  return Errc::kUnsupported;
}

Result<std::unique_ptr<Stream>> LocalClient::connect(Yield& /*yield*/, const Address& /*address*/) {
  const auto requests = std::make_shared<Pipe>();
  const auto responses = std::make_shared<Pipe>();
  server_.serve(std::make_unique<PipeEnd>(requests, responses));
  return std::unique_ptr<Stream>(std::make_unique<PipeEnd>(responses, requests));
}

}  // namespace plumbline::http2
