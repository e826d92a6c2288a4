#include "network/http2/session.h"

#include <algorithm>
#include <array>
#include <utility>

#include "network/http2/session_call.h"
#include "nodes/base/assert.h"
#include "nodes/base/why.h"

namespace plumbline::http2 {
namespace {

// For one round trip. It takes no memory: the windows of the calls limit what is kept.
constexpr std::int32_t kConnectionWindowBytes = 16 << 20;
constexpr std::size_t kFramingBytes = 64;  // around the message of a short answer

}  // namespace

Session::Session(Side side, const Limits& limits, Instant now)
    : side_(side),
      limits_(limits),
      session_(open_http2(*this, side)),
      now_(now),
      heard_(now),
      headers_by_(now + limits.header_wait),
      resets_(limits.resets),
      idle_frames_(limits.idle_frames) {
  const std::array<nghttp2_settings_entry, 3> settings = {{
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits.calls},
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, static_cast<std::uint32_t>(limits.header_bytes)},
      // Only clients may speak of pushes.
      side == Side::kClient ? nghttp2_settings_entry{NGHTTP2_SETTINGS_ENABLE_PUSH, 0}
                            : nghttp2_settings_entry{NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1},
  }};
  const std::size_t count = settings.size() - (side == Side::kServer && !kMustAskForTurns ? 1 : 0);
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), count);
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, kConnectionWindowBytes);
}

Session::~Session() { nghttp2_session_del(session_); }

// -- The connection.

void Session::receive(Instant now, BytesView bytes) {
  now_ = heard_ = now;
  ping_answer_by_.reset();
  if (broken_ || end_by_) return;
  const auto* const data = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (nghttp2_session_mem_recv(session_, data, bytes.size()) < 0) {
    lose({GrpcCode::kUnavailable, "the peer does not speak HTTP/2, or does not read"});
  }
}

std::optional<Event> Session::next_event() {
  if (events_.empty()) return std::nullopt;
  std::optional<Event> event(std::move(events_.front()));
  events_.pop_front();
  return event;
}

void Session::take_output(Bytes& out, std::size_t most) {
  while (!broken_ && out.size() < most) {
    const std::uint8_t* data = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_, &data);
    if (size <= 0) break;
    if (out.empty()) out.reserve(std::min(most, unread_ + size + kFramingBytes));
    out.append(reinterpret_cast<const char*>(data), static_cast<std::size_t>(size));
  }
}

bool Session::has_output() const { return !broken_ && nghttp2_session_want_write(session_) != 0; }

bool Session::over() const {
  return broken_ || (nghttp2_session_want_read(session_) == 0 && !has_output());
}

Instant Session::wake_at() const {
  Instant wake = std::min({headers_by_, check_at_, end_by_.value_or(Instant::never())});
  wake = std::min(wake, ping_answer_by_.value_or(heard_ + limits_.silence));
  if (!deadlines_.empty()) wake = std::min(wake, deadlines_.begin()->first);
  return wake;
}

void Session::tick(Instant now) {
  now_ = now;
  if (!wants_input()) {
    // The peer is not silent: its bytes are left unread.
    heard_ = now;
    ping_answer_by_.reset();
  }
  reserve_long_messages();
  if (now >= check_at_) check_stalls();
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    abort(deadlines_.begin()->second,
          {GrpcCode::kDeadlineExceeded,
           because(why::kLate, "the call has taken longer than its time limit")});
  }
  if (now >= headers_by_) {
    headers_by_ = Instant::never();
    end_connection(NGHTTP2_ENHANCE_YOUR_CALM, "the headers are incomplete for too long");
  }
  if (end_by_ && now >= *end_by_) broken_ = true;
  if (ping_answer_by_ && now >= *ping_answer_by_) {
    lose({GrpcCode::kUnavailable,
          because(why::kDisconnected, "the connection has broken: the peer does not answer")});
  } else if (!ping_answer_by_ && now >= heard_ + limits_.silence) {
    // Servers object to the pings of a client without calls.
    const bool idle = side_ == Side::kClient && calls_.empty();
    if (idle) heard_ = now;
    if (!idle) nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
    if (!idle) ping_answer_by_ = now + limits_.ping_wait;
  }
}

void Session::lose(const GrpcStatus& status) {
  broken_ = true;
  for (const auto& [id, call] : calls_) {
    end(*call, status);
    call->queue.clear();
    call->reading_stall = nullptr;
    unread_ -= std::exchange(call->unread, 0);
  }
}

void Session::receive_end() {
  const GrpcStatus status{GrpcCode::kUnavailable,
                          because(why::kDisconnected, "the peer has closed the connection")};
  if (side_ == Side::kClient) return lose(status);
  shut_down();
  for (const auto& [id, call] : calls_) {
    if (!call->peer_finished) abort(id, status);
  }
}

void Session::shut_down() { go_away(NGHTTP2_NO_ERROR, "no further calls"); }

// Present calls go on. The peer learns which one was the last, and may repeat later ones elsewhere:
// so these must not begin, even before this frame has left.
void Session::go_away(std::uint32_t error, std::string_view reason) {
  if (!last_call_) last_call_ = nghttp2_session_get_last_proc_stream_id(session_);
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, *last_call_, error,
                        reinterpret_cast<const std::uint8_t*>(reason.data()), reason.size());
}

// What the peer sends from now on is ignored.
void Session::end_connection(std::uint32_t error, std::string_view reason) {
  if (end_by_) return;
  end_by_ = now_ + limits_.header_wait;
  go_away(error, reason);
  nghttp2_session_terminate_session(session_, error);
  for (const auto& [id, call] : calls_) {
    end(*call, {GrpcCode::kUnavailable,
                because(why::kDisconnected, "the connection has ended: ") + std::string(reason)});
  }
}

// A second burst is no accident.
void Session::count_reset() {
  if (resets_.allow(now_)) return;
  constexpr std::string_view kReason = "too many resets";
  if (last_call_) return end_connection(NGHTTP2_ENHANCE_YOUR_CALM, kReason);
  go_away(NGHTTP2_ENHANCE_YOUR_CALM, kReason);
  resets_ = RateLimit(limits_.resets);
}

void Session::count_idle_frame() {
  if (caused_frames_ > 0) {
    --caused_frames_;
  } else if (!idle_frames_.allow(now_)) {
    end_connection(NGHTTP2_ENHANCE_YOUR_CALM, "too_many_pings");
  }
}

// -- Calls, as their users see them.

Session::Call* Session::find(CallId id) const {
  const auto found = calls_.find(id);
  return found == calls_.end() || found->second->over ? nullptr : found->second.get();
}

bool Session::accepts_calls() const {
  return !broken_ && !last_call_ && nghttp2_session_check_request_allowed(session_) != 0;
}

CallId Session::begin(Instant now, std::string_view method, std::string_view authority,
                      const Metadata& metadata, Instant deadline) {
  now_ = now;
  PLUMB_ASSERT(accepts_calls());
  const bool timed = deadline != Instant::never();
  const std::string timeout = timed ? encode_timeout(deadline - now_) : "";
  Headers headers;
  headers.add(":method", "POST");
  headers.add(":scheme", "http");
  headers.add(":path", method);
  headers.add(":authority", authority);
  headers.add("te", "trailers");
  headers.add("content-type", "application/grpc");
  if (timed) headers.add("grpc-timeout", timeout);
  headers.add(metadata);
  const nghttp2_data_provider messages = queued_messages();
  const CallId id =
      nghttp2_submit_request(session_, nullptr, headers.data(), headers.size(), &messages, nullptr);
  PLUMB_ASSERT(id > 0);
  auto call = std::make_unique<Call>(id, limits_.message_bytes);
  call->begun = call->responded = true;
  call->deadline = deadline;
  if (timed) deadlines_.emplace(deadline, id);
  calls_.emplace(id, std::move(call));
  return id;
}

void Session::finish(CallId id) {
  Call* const call = find(id);
  if (call == nullptr) return;
  call->finished = true;
  nghttp2_session_resume_data(session_, id);
}

void Session::finish(CallId id, GrpcStatus status) {
  Call* const call = find(id);
  if (call == nullptr) return;
  retire(*call);
  submit_status(*call, std::move(status));
}

void Session::submit_status(Call& call, GrpcStatus status) {
  call.finished = true;
  call.status = std::move(status);
  if (call.responded) {
    nghttp2_session_resume_data(session_, call.id);
  } else {
    submit_response(call, to_metadata(*call.status), Then::kNothing);
  }
}

void Session::submit_response(Call& call, const Metadata& trailers, Then then) {
  call.responded = true;
  Headers headers;
  headers.add(":status", "200");
  headers.add("content-type", "application/grpc");
  headers.add(call.response);
  headers.add(trailers);
  const nghttp2_data_provider messages = queued_messages();
  nghttp2_submit_response(session_, call.id, headers.data(), headers.size(),
                          then == Then::kMessages ? &messages : nullptr);
}

void Session::send(CallId id, Bytes message) {
  send_piece(id, {{message_prefix(message.size())}});
  send_piece(id, {{std::move(message)}});
}

void Session::send_piece(CallId id, Piece piece) {
  Call* const call = find(id);
  const std::size_t size = piece.bytes().size();
  if (call == nullptr || size == 0) return;
  if (piece.own.room || piece.shared) check_stalls_soon();
  call->queue.push_back(std::move(piece));
  call->unread += size;
  unread_ += size;
  if (call->responded) {
    nghttp2_session_resume_data(session_, id);
  } else {
    submit_response(*call, {}, Then::kMessages);
  }
}

void Session::count_sent(Call& call, std::size_t bytes) {
  const bool full = call.unread > limits_.unread_bytes;
  call.unread -= bytes;
  unread_ -= bytes;
  sent_ += bytes;
  call.reading_stall = nullptr;
  if (memory_.note_sent && !call.over && bytes != 0) memory_.note_sent(call.id, bytes);
  if (full && call.unread <= limits_.unread_bytes && !call.over) {
    events_.push_back({.kind = Event::Kind::kWritable, .call = call.id});
  }
}

void Session::abort(CallId id, GrpcStatus status) {
  Call* const call = find(id);
  if (call == nullptr) return;
  end(*call, status);
  if (side_ == Side::kServer && call->queue.empty()) {
    submit_status(*call, std::move(status));
  } else {
    nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL);
  }
}

void Session::end(Call& call, GrpcStatus status, Metadata metadata) {
  if (call.over) return;
  retire(call);
  if (!call.begun) return;
  events_.push_back(
      {.kind = Event::Kind::kOver,
       .call = call.id,
       .metadata = std::move(metadata),
       .status = std::move(status),
       .unprocessed = side_ == Side::kClient && (call.refused || !call.headers_sent)});
}

void Session::retire(Call& call) {
  call.over = true;
  deadlines_.erase({call.deadline, call.id});
  waiting_.erase(call.id);
  if (asking_ == call.id) asking_ = 0;
  // An assignment would keep the buffer.
  [[maybe_unused]] const MessageReader dropped = std::exchange(call.reader, MessageReader(0));
  call.has_unreserved = false;
  if (std::exchange(call.is_in_rooms, false)) memory_.rooms->release(call.id);
  call.sending_stall = nullptr;
  reserved_ -= std::exchange(call.reserved, 0);
  reserve_long_messages();
}

bool Session::is_full(CallId id) const { return unread(id) > limits_.unread_bytes; }

std::size_t Session::unread(CallId id) const {
  const Call* const call = find(id);
  return call == nullptr ? 0 : call->unread;
}

}  // namespace plumbline::http2
