#include "network/http2/session_loan.h"

#include "network/http2/connection.h"
#include "network/http2/session_call.h"
#include "nodes/base/why.h"

namespace plumbline::http2 {
namespace {

// Of a client that does not read, a thread keeps this much and one frame. Unlike on the loop, no
// limit of stacks bounds the number of such clients.
constexpr std::size_t kLentOutputBytes = MemoryBudget::kBufferBytes;
constexpr std::size_t kEventsOfCall = 3;  // with one message

}  // namespace

// -- On the loop.

SessionLoan::SessionLoan(std::shared_ptr<Connection> connection, LendableStream& stream)
    : Loan(stream.threads(), stream.inner()),
      clock_(connection->world_.clock),
      connection_(std::move(connection)),
      stream_(stream),
      sent_(connection_->session_.sent()),
      session_(connection_->session_),
      progress_{.sent = sent_} {
  session_.use_memory(memory_on_thread());
}

void SessionLoan::send(CallId call, Bytes message) {
  queued_ += kPrefixBytes + message.size();
  send_to_thread([call, message = std::move(message)](Loan& loan) mutable {
    of(loan).taken_ += kPrefixBytes + message.size();
    of(loan).session_.send(call, std::move(message));
  });
}

void SessionLoan::send_piece(CallId call, Piece piece) {
  queued_ += piece.bytes().size();
  send_to_thread([call, piece = std::move(piece)](Loan& loan) mutable {
    SessionLoan& self = of(loan);
    self.taken_ += piece.bytes().size();
    piece.own.room = self.borrow(std::move(piece.own.room));
    piece.shared = self.borrow(std::move(piece.shared));
    self.session_.send_piece(call, std::move(piece));
  });
}

void SessionLoan::ask_again() {
  if (!waiting_ || !connection_->rooms_->ask(waiting_->first, waiting_->second)) return;
  send_to_thread([call = std::exchange(waiting_, {})->first](Loan& loan) {
    of(loan).granted_ = call;
    of(loan).session_.tick(of(loan).clock_.now());
  });
}

void SessionLoan::free_rooms(CallId call) {
  if (waiting_ && waiting_->first == call) waiting_.reset();
  connection_->rooms_->release(call);
}

void SessionLoan::take(Report report, std::size_t received) {
  if (stream_.count_bypassed) stream_.count_bypassed(received, 0);
  for (Note& note : report.notes) note(*this);
  for (Event& event : report.events) take(std::move(event));
  refused_.clear();
  if (waiting_ && !connection_->rooms_->is_unreserved_budget_low())
    send_to_thread([](Loan& loan) { of(loan).may_read_unreserved_ = true; });
  connection_->note_if_idle();
}

void SessionLoan::take(Event event) {
  if (refused_.contains(event.call)) return;
  if (event.message.size() > kShortBytes) event.room = connection_->rooms_->take(event.call);
  connection_->deliver(std::move(event));
}

// The session has accepted these bytes without asking. Their note comes before the event of their
// message, so a refused request still has no effect.
void SessionLoan::take_unreserved(CallId call, std::size_t bytes, bool is_small_message) {
  if (connection_->rooms_->charge_unreserved(call, bytes, is_small_message)) return;
  refused_.insert(call);
  connection_->abort(call, no_memory_for_request());
}

void SessionLoan::take(const Progress& progress) {
  Connection& connection = *connection_;
  left_ = progress.left;
  sent_ = progress.sent;
  if (stream_.count_bypassed) stream_.count_bypassed(0, progress.written);
  if (progress.is_over && !connection.closing_) connection.close();
  connection.read_.set();
  connection.note_if_idle();
}

void SessionLoan::on_return(bool has_ended) {
  if (!session_.can_move()) lose();  // the node has ended; borrowed pieces must not outlive this
  stream_.take_back(has_ended);
  stalls_.clear();
  session_.use_memory(connection_->memory_on_loop());
  connection_->take_back();
}

// -- On the thread.

SessionMemory SessionLoan::memory_on_thread() {
  const auto note_stall = [this](CallId call, Stall stall) {
    note([key = std::pair(call, stall)](SessionLoan& self) {
      self.stalls_[key] = self.connection_->wait_for_stalled(
          key.second, [&self, key] { self.connection_->end_stalled(key.first, key.second); });
    });
    const auto end = [this, key = std::pair(call, stall)](void*) {
      note([key](SessionLoan& self) { self.stalls_.erase(key); });
    };
    return std::shared_ptr<void>(this, end);
  };
  const auto note_sent = [this](CallId call, std::size_t bytes) {
    note([=](SessionLoan& self) { self.connection_->count_sent(call, bytes); });
  };
  return {.report =
              [this](Stall stall) {
                note([stall](SessionLoan& self) { self.connection_->report(stall); });
              },
          .rooms = std::shared_ptr<CallRooms>(std::shared_ptr<void>(), this),
          .note_stall_of_call = note_stall,
          .note_sent = note_sent};
}

void SessionLoan::note(Note note) { notes_.push_back(std::move(note)); }

template <class T>
std::shared_ptr<T> SessionLoan::borrow(std::shared_ptr<T> held) {
  if (!held) return nullptr;
  T* const object = held.get();
  return {object, [this, held = std::move(held)](T*) mutable {
            note([held = std::move(held)](SessionLoan&) {});
          }};
}

void SessionLoan::report(std::size_t received) {
  Report next{.notes = std::exchange(notes_, {})};
  while (std::optional<Event> event = session_.next_event()) {
    if (next.events.empty()) next.events.reserve(kEventsOfCall);
    next.events.push_back(std::move(*event));
  }
  if (received == 0 && next.notes.empty() && next.events.empty()) return;
  send_to_loop([next = std::move(next), received](Loan& loan) mutable {
    of(loan).take(std::move(next), received);
  });
}

void SessionLoan::arm_timer() {
  const Instant when = session_.wake_at();
  if (when >= timer_at_ || session_.over()) return;
  if (timer_) tasks().cancel_timer(timer_);
  timer_at_ = when;
  timer_ = tasks().call_at(when, [this] {
    timer_ = {};
    timer_at_ = Instant::never();
    session_.tick(clock_.now());
    // The loop answers any report if it has memory for further input now.
    if (!session_.wants_input()) note([](SessionLoan&) {});
    wake();
  });
}

std::size_t SessionLoan::input_bytes_max() const { return session_.wants_input() ? SIZE_MAX : 0; }

void SessionLoan::receive(BytesView bytes) {
  session_.receive(clock_.now(), bytes);
  may_read_unreserved_ = false;
  report(bytes.size());
  if (session_.has_output() || session_.over()) return wake();
  arm_timer();
}

// An answer that waits for a window keeps the session here, although its client may be gone.
void SessionLoan::end_input() {
  session_.receive_end();
  note([](SessionLoan& self) { self.connection_->begin_probes(); });
}

void SessionLoan::lose() {
  session_.lose({GrpcCode::kUnavailable, because(why::kDisconnected, "the connection has broken")});
}

Bytes SessionLoan::take_output() {
  Bytes out;
  session_.take_output(out, kLentOutputBytes);
  written_ += out.size();
  return out;
}

void SessionLoan::pause_output(std::size_t /*blocked*/) {
  if (session_.over()) ask_to_return();
  arm_timer();
  report(0);
  const Progress now{taken_ - session_.unread(), session_.sent(), std::exchange(written_, 0),
                     session_.over()};
  const Progress before = std::exchange(progress_, now);
  if (now.written != 0 || now.left != before.left || now.is_over != before.is_over)
    send_to_loop([now](Loan& loan) { of(loan).take(now); });
}

void SessionLoan::on_park() {
  if (timer_) tasks().cancel_timer(std::exchange(timer_, {}));
  timer_at_ = Instant::never();
}

bool SessionLoan::charge_unreserved(CallId call, std::size_t bytes, bool is_small_message) {
  note([=](SessionLoan& self) { self.take_unreserved(call, bytes, is_small_message); });
  return true;
}

void SessionLoan::shrink_unreserved(CallId call, std::size_t bytes) {
  note([=](SessionLoan& self) { self.connection_->rooms_->shrink_unreserved(call, bytes); });
}

bool SessionLoan::ask(CallId call, std::size_t bytes) {
  if (granted_ == call) {
    asked_ = granted_ = 0;
    return true;
  }
  if (std::exchange(asked_, call) == call) return false;
  note([=](SessionLoan& self) {
    self.waiting_ = {call, bytes};
    self.ask_again();
  });
  return false;
}

void SessionLoan::release(CallId call) {
  note([call](SessionLoan& self) { self.free_rooms(call); });
}

}  // namespace plumbline::http2
