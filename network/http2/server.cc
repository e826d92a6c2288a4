#include "network/http2/server.h"

#include <algorithm>

#include "network/http2/connection.h"
#include "nodes/base/assert.h"

namespace plumbline::http2 {
namespace {

// The stack of a fiber takes two of the 65,530 mappings that Linux allows a process by default.
// With this many fibers, connections that have many calls get no further ones.
constexpr std::size_t kManyFibers = 21'000;
constexpr std::size_t kManyCalls = 1'000;

}  // namespace

void ServerCall::respond_with(const Metadata& metadata) {
  connection_->session().respond(state_->id, metadata);
}

void ServerCall::set_metadata(const std::string& name, std::string value) {
  std::erase_if(state_->metadata, [&](const auto& one) { return one.first == name; });
  if (!value.empty()) state_->metadata.emplace_back(name, std::move(value));
}

void ServerCall::finish(GrpcStatus status) {
  if (over()) return;
  connection_->session().finish(state_->id, std::move(status));
  connection_->end(state_->id);
  connection_->update();
}

const Stream& ServerCall::stream() const { return connection_->stream(); }

Server::Server(World& world, ServerOptions options) : world_(world), options_(options) {}

void Server::add(std::string method, Method run) {
  const bool added = methods_.emplace(std::move(method), std::move(run)).second;
  PLUMB_ASSERT(added, "a method has two implementations");
}

std::vector<std::string> Server::methods() const {
  std::vector<std::string> names;
  for (const auto& [name, run] : methods_) names.push_back(name);
  return names;
}

void Server::serve(std::unique_ptr<Stream> stream, Bytes received, Place place) {
  std::erase_if(connections_, [](const auto& connection) { return connection.expired(); });
  connections_.push_back(Connection::open(
      world_, Session::Side::kServer, options_.limits, std::move(stream), std::move(received),
      [this](Call call) {
        world_.tasks.spawn("grpc call",
                           [this, call](Yield& yield) { run(yield, ServerCall(call)); });
      },
      std::move(place)));
  if (stopping_) shut_down();
}

void Server::run(Yield& yield, ServerCall call) { call.finish(answer(yield, call)); }

GrpcStatus Server::answer(Yield& yield, ServerCall& call) {
  const auto method = methods_.find(call.method());
  if (method == methods_.end()) {
    return {GrpcCode::kUnimplemented, "unknown method " + call.method()};
  }
  Connection& connection = *call.connection_;
  if (connection.calls() > kManyCalls && yield.scheduler().fiber_count() > kManyFibers) {
    return {GrpcCode::kResourceExhausted,
            "the server has too many open calls, " + std::to_string(connection.calls()) +
                " of them on this connection; end some of its streams"};
  }
  while (!call.over()) {
    const std::uint64_t sent = connection.session().sent();
    const Instant patience = world_.clock.now() + options_.unread_wait;
    if (connection.wait_until_read(yield, options_.unread_bytes, patience)) break;
    // A local caller reads as soon as it has room.
    const bool is_local = dynamic_cast<const LocalStream*>(&call.stream()) != nullptr;
    if (is_local || connection.session().sent() != sent) continue;
    return {GrpcCode::kResourceExhausted,
            "the client has not read the answers to its earlier calls on this connection"};
  }
  // A request that nobody waits for any more need not take effect.
  return call.over() ? GrpcStatus{} : run_wrapped(yield, call, method->second, wrappers_.size());
}

GrpcStatus Server::run_wrapped(Yield& yield, ServerCall& call, Method& method,
                               std::size_t wrappers) {
  if (wrappers == 0) return method(yield, call);
  const auto next = [&] { return run_wrapped(yield, call, method, wrappers - 1); };
  return wrappers_[wrappers - 1](yield, call, std::cref(next));
}

void Server::shut_down() {
  stopping_ = true;
  for (const std::weak_ptr<Connection>& one : connections_) {
    if (const std::shared_ptr<Connection> connection = one.lock()) connection->shut_down();
  }
}

std::size_t Server::connections() const {
  return static_cast<std::size_t>(std::count_if(connections_.begin(), connections_.end(),
                                                [](const auto& one) { return !one.expired(); }));
}

}  // namespace plumbline::http2
