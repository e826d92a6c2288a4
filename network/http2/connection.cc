#include "network/http2/connection.h"

#include <array>

#include "nodes/base/why.h"
#include "nodes/world/stream_origin.h"

namespace plumbline::http2 {
namespace {

constexpr std::size_t kReadBytes = 16u << 10;
constexpr std::size_t kWriteBytes = 64u << 10;
// For the peer to read the last frames and to close its end.
constexpr Duration kLinger = seconds(5);
constexpr Duration kFirstProbeAfter = milliseconds(5);

}  // namespace

Connection::Connection(World& world, Session::Side side, const Limits& limits,
                       std::unique_ptr<Stream> stream, OnCall on_call,
                       std::unique_ptr<ClientPlace> place)
    : world_(world),
      calls_max_(limits.calls),
      place_(std::move(place)),
      on_call_(std::move(on_call)),
      stream_(std::move(stream)),
      session_(side, limits, world.clock.now()) {}

// Within a node, the caller has counted its request already, and passes the answer on to a client.
void Connection::use_memory() {
  const bool is_local = dynamic_cast<const LocalStream*>(stream_.get()) != nullptr;
  if (is_local == is_server()) return;
  const bool is_node = origin_of(*stream_) == StreamOrigin::kNode;
  const auto tick = [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->session_.tick(self->world_.clock.now());
    self->update();
  };
  const auto note_stall = [this](Stall stall, UniqueFunction<void()> end) {
    auto end_call = [this, end = std::move(end)]() mutable {
      end();
      update();
    };
    return std::make_shared<ClientWait>(world_, ClientWait::Terms{stall, place()},
                                        std::move(end_call));
  };
  session_.use_memory({.budget = memory_of(world_),
                       .use = is_local  ? MemoryUse::kRelayed
                              : is_node ? MemoryUse::kForwarded
                                        : MemoryUse::kRequest,
                       .wake = [&tasks = world_.tasks, &clock = world_.clock,
                                tick] { tasks.call_at(clock.now(), tick); },
                       .report =
                           [this](Stall stall) {
                             if (place_) place_->report(stall, world_.clock.now());
                           },
                       .note_stall = note_stall});
}

std::optional<ClientWait> Connection::wait_for_client(Yield& yield, CallId id, Stall stall) {
  if (!place_) return std::nullopt;
  const ClientWait::Terms terms{stall, place(), /*holds_memory=*/false, &yield.rivals()};
  return std::make_optional<ClientWait>(world_, terms, [this, id, stall] {
    session_.end_stalled(id, stall);
    update();
  });
}

std::shared_ptr<Connection> Connection::open(World& world, Session::Side side, const Limits& limits,
                                             std::unique_ptr<Stream> stream, Bytes received,
                                             OnCall on_call, std::unique_ptr<ClientPlace> place) {
  const std::shared_ptr<Connection> self(
      new Connection(world, side, limits, std::move(stream), std::move(on_call), std::move(place)));
  self->use_memory();
  world.tasks.spawn("http2 input", [self, received = std::move(received)](Yield& yield) mutable {
    if (!received.empty()) {
      self->session_.receive(self->world_.clock.now(), std::exchange(received, {}));
      self->update();
    }
    self->read_stream(yield);
  });
  world.tasks.spawn("http2 output", [self](Yield& yield) { self->write_stream(yield); });
  return self;
}

void Connection::read_stream(Yield& yield) {
  std::array<char, kReadBytes> chunk;
  for (;;) {
    if (!session_.wants_input()) return input_.rest(yield);
    const Result<std::size_t> got = stream_->read_or_rest(yield, chunk);
    if (yield.rests()) return;
    if (!got) return lose();
    if (*got == 0) break;
    session_.receive(world_.clock.now(), {chunk.data(), *got});
    update();
  }
  session_.receive_end();
  update();
  probe_after(kFirstProbeAfter);
}

// A client that has closed its socket looks like one that has only finished writing. But it answers
// GOAWAY with a reset, so the next GOAWAY fails, and that ends its calls.
void Connection::probe_after(Duration pause) {
  if (calls_.empty() || pause > kLinger) return;
  world_.tasks.call_at(world_.clock.now() + pause, [weak = weak_from_this(), pause] {
    const auto self = weak.lock();
    if (self == nullptr || self->calls_.empty()) return;
    self->session_.shut_down();
    self->update();
    self->probe_after(pause * 4);
  });
}

void Connection::lose() {
  session_.lose({GrpcCode::kUnavailable, because(why::kDisconnected, "the connection has broken")});
  update();
}

bool Connection::write(Yield& yield, BytesView bytes) {
  if (!place_) return stream_->write(yield, bytes).ok();
  const ClientWait wait(world_, {Stall::kReading, place(), /*holds_memory=*/false, &yield.rivals()},
                        [this] { stream_->reset(); });
  return stream_->write(yield, bytes).ok();
}

void Connection::write_stream(Yield& yield) {
  // Clients that do not read must not take the stacks of the connections to other nodes.
  if (place_ && !yield.enter("http2 output to a client")) return;
  for (;;) {
    Bytes out;
    session_.take_output(out, kWriteBytes);
    update();
    if (!out.empty()) {
      if (write(yield, out)) continue;
      lose();
      break;
    } else if (closing_) {
      break;
    } else {
      if (place_ && calls_.empty() && session_.unread() == 0) place_->set_idle(world_.clock.now());
      return output_.rest(yield);
    }
  }
  if (place_) place_->set_idle(world_.clock.now());
  stream_->finish_writing();
}

void Connection::update() {
  if (session_.over() && !closing_) close();
  while (std::optional<Event> event = session_.next_event()) deliver(std::move(*event));
  if (session_.has_output() || closing_) output_.set();
  read_.set();
  if (session_.wants_input()) input_.set();
  arm_timer();
}

void Connection::close() {
  closing_ = true;
  // It may be set for the deadline of a call, which a client can put hours ahead.
  if (timer_) world_.tasks.cancel_timer(std::exchange(timer_, {}));
  session_.lose({GrpcCode::kUnavailable, because(why::kDisconnected, "the connection has ended")});
  world_.tasks.call_at(world_.clock.now() + kLinger, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->stream_->reset();
  });
}

void Connection::arm_timer() {
  const Instant wake = session_.wake_at();
  if (wake >= timer_at_ || closing_) return;
  if (timer_) world_.tasks.cancel_timer(timer_);
  timer_at_ = wake;
  timer_ = world_.tasks.call_at(wake, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->timer_ = {};
    self->timer_at_ = Instant::never();
    self->session_.tick(self->world_.clock.now());
    self->update();
  });
}

void Connection::deliver(Event event) {
  if (event.kind == Event::Kind::kBegun) {
    const auto state = std::make_shared<Call::State>();
    state->id = event.call;
    state->method = std::move(event.method);
    state->deadline = event.deadline;
    state->metadata = std::move(event.metadata);
    state->cancellation = Cancellation::make();
    calls_.emplace(event.call, state);
    if (place_) place_->set_busy();
    if (place_ && calls_.size() == calls_max_) {
      place_->warn("has a client with " + std::to_string(calls_max_) +
                       " open calls on one connection, which is the limit: its further calls wait",
                   world_.clock.now());
    }
    return on_call_(Call(shared_from_this(), state));
  }
  const auto found = calls_.find(event.call);
  if (found == calls_.end()) return;
  Call::State& state = *found->second;
  switch (event.kind) {
    case Event::Kind::kMessage:
      state.messages.push({{std::move(event.message), std::move(event.room)}, event.is_compressed});
      break;
    case Event::Kind::kFinished: state.messages.close(); break;
    case Event::Kind::kWritable: state.writable.set(); break;
    case Event::Kind::kMetadata: state.metadata = std::move(event.metadata); break;
    default: {
      state.status = std::move(event.status);
      state.trailers = std::move(event.metadata);
      state.unprocessed = event.unprocessed;
      end(event.call);
    }
  }
}

void Connection::end(CallId id) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  const std::shared_ptr<Call::State> state = std::move(found->second);
  calls_.erase(found);
  if (place_ && calls_.empty()) output_.set();  // the connection may be idle now
  state->over = true;
  state->cancellation.cancel();
  state->messages.close();
  state->writable.set();
  state->ended.set();
  for (const fiber::Waker& waker : state->waiting_for_room) waker.wake();
}

Call Connection::begin(const std::string& method, const std::string& authority,
                       const Metadata& metadata, Instant deadline) {
  const auto state = std::make_shared<Call::State>();
  state->id = session_.begin(world_.clock.now(), method, authority, metadata, deadline);
  state->method = method;
  state->deadline = deadline;
  calls_.emplace(state->id, state);
  update();
  return Call(shared_from_this(), state);
}

void Connection::shut_down() {
  session_.shut_down();
  for (const auto& [id, state] : calls_) {
    if (!state->is_awaited) continue;
    session_.abort(id, {GrpcCode::kUnavailable, because(why::kStopping, "the server is stopping")});
  }
  update();
}

bool Connection::wait_until_read(Yield& yield, std::size_t bytes, Instant deadline) {
  while (session_.unread() > bytes && !session_.over()) {
    read_.clear();
    if (!read_.wait_until(yield, world_.tasks, deadline)) return false;
  }
  return true;
}

}  // namespace plumbline::http2
