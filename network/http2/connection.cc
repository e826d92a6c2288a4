#include "network/http2/connection.h"

#include <array>

#include "network/http2/session_loan.h"
#include "nodes/base/assert.h"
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

template <class Command>
void Connection::run(Command command) {
  if (loan_ == nullptr) {
    command(session_);
  } else {
    loan_->run(std::move(command));
  }
}

Connection::Connection(World& world, Session::Side side, const Limits& limits,
                       std::unique_ptr<Stream> stream, OnCall on_call,
                       std::unique_ptr<ClientPlace> place)
    : world_(world),
      calls_max_(limits.calls),
      place_(std::move(place)),
      on_call_(std::move(on_call)),
      stream_(std::move(stream)),
      lendable_(lendable_of(*stream_)),
      session_(side, limits, world.clock.now()) {
  if (lendable_ != nullptr) lendable_->take_control();
}

// Within a node, the caller has counted its request already, and passes the answer on to a client.
void Connection::use_memory() {
  const bool is_local = dynamic_cast<const LocalStream*>(stream_.get()) != nullptr;
  if (is_local == is_server()) return;
  const bool is_node = origin_of(*stream_) == StreamOrigin::kNode;
  const auto tick = [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    if (self->loan_ != nullptr) return self->loan_->ask_again();
    self->session_.tick(self->world_.clock.now());
    self->update();
  };
  const MemoryUse use = is_local  ? MemoryUse::kRelayed
                        : is_node ? MemoryUse::kForwarded
                                  : MemoryUse::kRequest;
  rooms_ = std::make_shared<BudgetRooms>(
      memory_of(world_), use,
      [&tasks = world_.tasks, &clock = world_.clock, tick] { tasks.call_at(clock.now(), tick); });
  session_.use_memory(memory_on_loop());
}

SessionMemory Connection::memory_on_loop() {
  return {.report = [this](Stall stall) { report(stall); },
          .rooms = rooms_,
          .note_stall_of_call =
              [this](CallId id, Stall stall) {
                return wait_for_stalled(stall, [this, id, stall] { end_stalled(id, stall); });
              }};
}

std::shared_ptr<void> Connection::wait_for_stalled(Stall stall, UniqueFunction<void()> end) {
  auto end_call = [this, end = std::move(end)]() mutable {
    end();
    update();
  };
  return std::make_shared<ClientWait>(world_, ClientWait::Terms{stall, place()},
                                      std::move(end_call));
}

void Connection::report(Stall stall) {
  if (place_) place_->report(stall, world_.clock.now());
}

std::optional<ClientWait> Connection::wait_for_client(Yield& yield, CallId id, Stall stall) {
  if (!place_) return std::nullopt;
  const ClientWait::Terms terms{stall, place(), /*holds_memory=*/false, &yield.rivals()};
  return std::make_optional<ClientWait>(world_, terms, [this, id, stall] {
    end_stalled(id, stall);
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
    if (loan_ != nullptr || !session_.wants_input()) return input_.rest(yield);
    const Result<std::size_t> got = stream_->read_or_rest(yield, chunk);
    if (yield.rests()) return;
    if (!got) return lose();
    if (*got == 0) break;
    session_.receive(world_.clock.now(), {chunk.data(), *got});
    update();
  }
  session_.receive_end();
  update();
  begin_probes();
}

void Connection::begin_probes() { probe_after(kFirstProbeAfter); }

// A client that has closed its socket looks like one that has only finished writing. But it answers
// GOAWAY with a reset, so the next GOAWAY fails. That ends its calls, and frees the responses that
// wait for a window, whose calls may be over already.
void Connection::probe_after(Duration pause) {
  if ((calls_.empty() && unread() == 0) || pause > kLinger) return;
  world_.tasks.call_at(world_.clock.now() + pause, [weak = weak_from_this(), pause] {
    const auto self = weak.lock();
    if (self == nullptr || (self->calls_.empty() && self->unread() == 0)) return;
    self->refuse_further_calls();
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
  if (loan_ != nullptr) return output_.rest(yield);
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
      note_if_idle();
      lend_if_busy();
      return output_.rest(yield);
    }
  }
  if (place_) place_->set_idle(world_.clock.now());
  stream_->finish_writing();
}

void Connection::note_if_idle() {
  if (place_ && calls_.empty() && unread() == 0) place_->set_idle(world_.clock.now());
}

void Connection::update() {
  if (loan_ != nullptr) return;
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
  run([](Session& session) {
    session.lose({GrpcCode::kUnavailable, because(why::kDisconnected, "the connection has ended")});
  });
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
  if (place_ && calls_.empty() && loan_ == nullptr)
    output_.set();  // the connection may be idle now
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
  refuse_further_calls();
  for (auto next = calls_.begin(); next != calls_.end();) {
    const auto& [id, state] = *next++;
    // A task that a message has just woken will act on that message.
    if (!state->is_awaited || !state->messages.empty()) continue;
    abort(id, {GrpcCode::kUnavailable, because(why::kStopping, "the server is stopping")});
  }
  update();
}

bool Connection::wait_until_read(Yield& yield, std::size_t bytes, Instant deadline) {
  while (unread() > bytes && !(loan_ != nullptr ? closing_ : session_.over())) {
    read_.clear();
    if (!read_.wait_until(yield, world_.tasks, deadline)) return false;
  }
  return true;
}

// -- The session, wherever it is.

Session& Connection::session() {
  PLUMB_ASSERT(loan_ == nullptr, "another thread has the session");
  return session_;
}

void Connection::lend_if_busy() {
  if (lendable_ == nullptr || !lendable_->should_leave() || !session_.can_move()) return;
  if (timer_) world_.tasks.cancel_timer(std::exchange(timer_, {}));
  timer_at_ = Instant::never();
  auto loan = std::make_unique<SessionLoan>(shared_from_this(), *lendable_);
  loan_ = loan.get();
  lendable_->lend(std::move(loan));
}

void Connection::take_back() {
  loan_ = nullptr;
  for (const auto& [id, state] : calls_) count_sent(id, state->unread);
  update();
  input_.set();
  output_.set();
}

void Connection::count_sent(CallId id, std::size_t bytes) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Call::State& state = *found->second;
  const bool was_full = state.unread > limits().unread_bytes;
  state.unread -= bytes;
  if (was_full && state.unread <= limits().unread_bytes) state.writable.set();
}

void Connection::taken(CallId id, std::size_t message_bytes) {
  run([=](Session& session) { session.taken(id, message_bytes); });
}

void Connection::release_taken(CallId id) {
  run([id](Session& session) { session.release_taken(id); });
}

void Connection::send(Call::State& call, Bytes message) {
  if (lendable_ != nullptr) lendable_->note_answer();
  if (loan_ == nullptr) return session_.send(call.id, std::move(message));
  call.unread += kPrefixBytes + message.size();
  loan_->send(call.id, std::move(message));
}

void Connection::send_piece(Call::State& call, Piece piece) {
  // Each message begins with a piece for its prefix.
  if (lendable_ != nullptr && piece.own.bytes.size() == kPrefixBytes) lendable_->note_answer();
  if (loan_ == nullptr) return session_.send_piece(call.id, std::move(piece));
  call.unread += piece.bytes().size();
  loan_->send_piece(call.id, std::move(piece));
}

std::size_t Connection::unread(const Call::State& call) const {
  return loan_ == nullptr ? session_.unread(call.id) : call.unread;
}

std::size_t Connection::unread() const {
  return loan_ == nullptr ? session_.unread() : loan_->unread();
}

std::uint64_t Connection::sent() const {
  return loan_ == nullptr ? session_.sent() : loan_->sent();
}

void Connection::refuse_further_calls() {
  run([](Session& session) { session.shut_down(); });
}

void Connection::finish(CallId id, GrpcStatus status) {
  run([id, status = std::move(status)](Session& session) mutable {
    session.finish(id, std::move(status));
  });
  end(id);
}

// A thread may have passed a request on meanwhile. It must not take effect after this status.
void Connection::abort(CallId id, GrpcStatus status) {
  run([id, status = std::move(status)](Session& session) mutable {
    session.abort(id, std::move(status));
  });
  if (loan_ != nullptr) end(id);
}

void Connection::end_stalled(CallId id, Stall stall) {
  run([=](Session& session) { session.end_stalled(id, stall); });
  if (loan_ == nullptr) return;
  // If this memory is enough for those who wait, the next stalled client keeps its own.
  loan_->free_rooms(id);
  end(id);
}

}  // namespace plumbline::http2
