// What a Session takes from the node's budget, and when it ends a call that only holds memory.

#include <utility>

#include "network/http2/session_call.h"
#include "nodes/base/why.h"
#include "nodes/world/client_wait.h"

namespace plumbline::http2 {

GrpcStatus no_memory_for_request() {
  return {GrpcCode::kResourceExhausted,
          because(why::kMemoryFull,
                  "too many requests wait for the server's memory; send fewer at a time, "
                  "or raise --memory-mib-max")};
}

// The next check notes each stall again.
void Session::use_memory(SessionMemory memory) {
  for (const auto& [id, call] : calls_) call->reading_stall = call->sending_stall = nullptr;
  memory_ = std::move(memory);
  if (memory_.budget && !memory_.rooms)
    memory_.rooms = std::make_shared<BudgetRooms>(memory_.budget, memory_.use, memory_.wake);
  if (!memory_.note_stall || memory_.note_stall_of_call) return;
  memory_.note_stall_of_call = [this](CallId id, Stall stall) {
    return memory_.note_stall(stall, [this, id, stall] { end_stalled(id, stall); });
  };
}

// Flow control cannot hold these bytes back, because each call begins with an open window. Nor can
// the server stop reading: the messages that have room share the connection.
bool Session::count_unreserved(Call& call) {
  const std::size_t bytes = call.untaken + call.in_use;
  const bool needs_room = serves_client() && bytes > kCallBufferBytes;
  if (!std::exchange(call.has_unreserved, needs_room) && !needs_room) return true;
  call.is_in_rooms = true;
  return memory_.rooms->charge_unreserved(call.id, needs_room ? bytes : 0,
                                          call.reader.length() <= kShortBytes);
}

void Session::shrink_unreserved(Call& call) {
  if (call.has_unreserved) memory_.rooms->shrink_unreserved(call.id, call.untaken + call.in_use);
}

void Session::release_taken(CallId id) {
  Call* const call = find(id);
  if (call == nullptr) return;
  call->in_use = 0;
  shrink_unreserved(*call);
}

bool Session::ask_for_room(Call& call) {
  if (!memory_.rooms) return true;
  const std::size_t bytes =
      call.reader.is_compressed() ? limits_.message_bytes : call.reader.length();
  call.is_in_rooms = true;
  asking_ = memory_.rooms->ask(call.id, bytes) ? 0 : call.id;
  return asking_ == 0;
}

bool Session::wants_input() const {
  return asking_ == 0 || !serves_client() || waiting_.size() < calls_.size() || unread_ != 0 ||
         !memory_.rooms->is_unreserved_budget_low();
}

void Session::check_stalls_soon() {
  if (serves_client() && check_at_ == Instant::never()) check_at_ = now_ + kCheckStallEvery;
}

// Each check counts as its planned time: a pause of the node is not the client's fault.
void Session::check_stalls() {
  check_at_ = Instant::never();
  const auto note = [this](CallId id, Stall stall, bool has_stalled, std::shared_ptr<void>& noted) {
    if (!has_stalled || !memory_.note_stall_of_call) return noted.reset();
    if (!noted) noted = memory_.note_stall_of_call(id, stall);
  };
  const bool has_sent = std::exchange(checked_sent_, sent_) != sent_;
  for (const auto& [id, call] : calls_) {
    if (call->unread != 0 || !call->reader.between_messages()) check_stalls_soon();
    // With an open window on a busy connection, a call only waits for its turn.
    const bool is_unread =
        call->unread != 0 &&
        (!has_sent || nghttp2_session_get_stream_remote_window_size(session_, id) <= 0);
    const bool is_unfinished =
        !call->reader.between_messages() && call->window != 0 && !waiting_.contains(id);
    note(id, Stall::kReading, is_unread, call->reading_stall);
    note(id, Stall::kSending, is_unfinished, call->sending_stall);
    call->unfinished_for = is_unfinished ? call->unfinished_for + kCheckStallEvery : Duration();
    if (call->unfinished_for <= limits_.message_wait) continue;
    end_stalled(id, Stall::kSending);
    memory_.report(Stall::kSending);
  }
}

void Session::end_stalled(CallId id, Stall stall) {
  if (stall == Stall::kSending) {
    abort(id, {GrpcCode::kUnavailable, "the client has stopped sending within a message"});
  } else if (const auto found = calls_.find(id); found != calls_.end()) {
    drop_unread(*found->second);
  }
}

// The request may have taken effect, so the error must not be one that means "refused".
void Session::drop_unread(Call& call) {
  end(call, {GrpcCode::kUnavailable, "the client does not read its answers"});
  call.queue.clear();
  call.finished = false;  // no status may follow a part of a message
  unread_ -= std::exchange(call.unread, 0);
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, call.id, NGHTTP2_INTERNAL_ERROR);
}

}  // namespace plumbline::http2
