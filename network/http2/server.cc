#include "network/http2/server.h"

#include <algorithm>

#include "network/http2/connection.h"
#include "nodes/base/assert.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"

namespace plumbline::http2 {
namespace {

// A call that waits is counted when it ends, and many others may end before it.
constexpr std::size_t kTurnsBeforeSharing = 1024;

const trace::Probe kCallRefused{"clients.call_refused", trace::Probe::Need::kOptional};
const trace::Probe kCallWaited{"clients.call_waited_for_stack", trace::Probe::Need::kOptional};

}  // namespace

void ServerCall::set_metadata(const std::string& name, std::string value) {
  std::erase_if(state_->metadata, [&](const auto& one) { return one.first == name; });
  if (!value.empty()) state_->metadata.emplace_back(name, std::move(value));
}

void ServerCall::finish(GrpcStatus status) {
  if (over()) return;
  connection_->finish(state_->id, std::move(status));
  connection_->update();
}

void ServerCall::drop() {
  connection_->end_stalled(state_->id, Stall::kReading);
  connection_->update();
}

GrpcStatus ServerCall::continue_with(Step step) {
  state_->metadata.shrink_to_fit();
  if (server_->on_message_) state_->on_message = &server_->on_message_;
  state_->step = std::move(step);
  return {};
}

GrpcStatus ServerCall::pause_before(Step step) {
  state_->step = std::move(step);
  state_->pause = State::Pause::kAsked;
  return {};
}

void ServerCall::resume() {
  if (std::exchange(state_->pause, State::Pause::kNone) == State::Pause::kWithoutTask)
    server_->schedule(*this);
}

const Stream& ServerCall::stream() const { return connection_->stream(); }

Server::Server(World& world, ServerOptions options) : world_(world), options_(options) {}

void Server::add(std::string method, Method run) {
  const bool added = methods_.emplace(std::move(method), OfferedMethod{std::move(run)}).second;
  PLUMB_ASSERT(added, "a method has two implementations");
}

std::vector<std::string> Server::methods() const {
  std::vector<std::string> names;
  for (const auto& [name, run] : methods_) names.push_back(name);
  return names;
}

void Server::serve(std::unique_ptr<Stream> stream, Bytes received, Place place) {
  if (connections_.size() == connections_.capacity()) {
    std::erase_if(connections_, [](const auto& connection) { return connection.expired(); });
    connections_.reserve(2 * connections_.size());
  }
  const std::shared_ptr<Connection> connection = Connection::open(
      world_, Session::Side::kServer, options_.limits, std::move(stream), std::move(received),
      [this](Call call) { begin(ServerCall(std::move(call), *this)); }, std::move(place));
  connections_.push_back(connection);
  if (stopping_) connection->shut_down();
}

void Server::begin(ServerCall call) {
  const auto found = methods_.find(call.method());
  OfferedMethod* const method = found == methods_.end() ? nullptr : &found->second;
  if (GrpcStatus refusal = admit(call, method); !refusal.ok()) {
    world_.tasks.spawn("grpc call", [call, refusal](Yield&) mutable { call.finish(refusal); });
    return;
  }
  ++method->open_calls;
  call.offered_ = method;
  schedule(std::move(call));
}

// A method that suspends may collect calls for a task that it has spawned, such as one read of
// the disk. Spare tasks that begin one after the other would come too late for that batch. So the
// calls of such a method get their tasks when they arrive.
void Server::schedule(ServerCall call) {
  const bool may_wait = call.offered_->turns_without_waiting < kTurnsBeforeSharing;
  ready_.push(std::move(call));
  if (spare_tasks_ == 0 || (may_wait && !marks::unusual("grpc.single_spare_task")))
    add_spare_task();
}

// A task runs one ready call after the other. If a call suspends or rests, it keeps that task, and
// a spare task takes the following calls. So calls that never wait share one fiber.
void Server::add_spare_task() {
  ++spare_tasks_;
  world_.tasks.spawn("grpc call", [this, turn = std::optional<Turn>()](Yield& yield) mutable {
    if (!turn) {
      --spare_tasks_;
      turn = next_turn();
    }
    for (; turn; turn = next_turn()) {
      const std::uint64_t waits = yield.waker().suspension;
      run(yield, *turn);
      std::size_t& row = turn->call.offered_->turns_without_waiting;
      row = yield.waker().suspension == waits ? row + 1 : 0;
      // Calls that wait for a stack get this one before any later call.
      if (yield.rests() || yield.rivals() != 0) return;
    }
  });
}

std::optional<Server::Turn> Server::next_turn() {
  std::optional<ServerCall> call = ready_.try_pop();
  if (!call) return std::nullopt;
  if (!ready_.empty() && spare_tasks_ == 0) add_spare_task();
  ServerCall::Step step = std::exchange(call->state_->step, {});
  return Turn{std::move(*call), std::move(step)};
}

// Each method has its own limit, so that no number of watches keeps a put or a probe out.
GrpcStatus Server::admit(ServerCall& call, const OfferedMethod* method) {
  if (method == nullptr) return {GrpcCode::kUnimplemented, "unknown method " + call.method()};
  ClientPlace* const place = call.connection_->place();
  if (place == nullptr) return {};
  if (auto why = place->refusal(); why && call.method() != "/grpc.health.v1.Health/Check") {
    call.connection_->refuse_further_calls();
    return {GrpcCode::kUnavailable, std::move(*why)};
  }
  const std::size_t most = memory_of(world_)->calls_max();
  if (method->open_calls < most) return {};
  world_.trace.reached(kCallRefused);
  const std::string why =
      "has " + std::to_string(most) + " open calls of " + call.method() +
      because(why::kCallLimit, ", which is its limit; end some, or raise --memory-mib-max");
  place->warn("refuses further calls: it " + why, world_.clock.now());
  return {GrpcCode::kResourceExhausted, "the server " + why};
}

void Server::run(Yield& yield, Turn& turn) {
  using Pause = ServerCall::State::Pause;
  ServerCall& call = turn.call;
  if (!yield.enter(call.method())) return world_.trace.reached(kCallWaited);
  yield.set_cancellation(call.cancellation());
  if (!turn.step) {
    GrpcStatus status = answer(yield, call, call.offered_->run);
    if (!call.state_->step || !status.ok()) call.finish(std::move(status));
    if (call.state_->pause == Pause::kAsked) {
      call.state_->pause = Pause::kWithoutTask;
      return;
    }
    turn.step = std::exchange(call.state_->step, {});
  }
  if (turn.step) {
    GrpcStatus status = turn.step(yield, call);
    if (yield.rests()) return;
    call.finish(std::move(status));
  }
  --call.offered_->open_calls;
}

GrpcStatus Server::answer(Yield& yield, ServerCall& call, Method& method) {
  Connection& connection = *call.connection_;
  while (!call.over() && connection.unread() > options_.unread_bytes) {
    const std::uint64_t sent = connection.sent();
    const Instant patience = world_.clock.now() + options_.unread_wait;
    if (connection.wait_until_read(yield, options_.unread_bytes, patience)) break;
    // A local caller reads as soon as it has room.
    const bool is_local = dynamic_cast<const LocalStream*>(&call.stream()) != nullptr;
    if (is_local || connection.sent() != sent) continue;
    return {GrpcCode::kResourceExhausted,
            "the client has not read the answers to its earlier calls on this connection"};
  }
  // A request that nobody waits for any more need not take effect.
  return call.over() ? GrpcStatus{} : run_wrapped(yield, call, method, wrappers_.size());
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
