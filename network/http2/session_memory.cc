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

// Flow control cannot hold these bytes back, because each call begins with an open window. Nor can
// the server stop reading: the messages that have room share the connection.
bool Session::count_early(Call& call) {
  if (!serves_client()) return true;
  call.early = nullptr;
  const std::size_t bytes = call.untaken + call.in_use;
  if (bytes <= kCallBufferBytes) return true;
  call.early = memory_.budget->try_take(MemoryUse::kEarly, bytes);
  if (!call.early && call.reader.length() <= kShortBytes) {
    call.early = memory_.budget->try_take(memory_.use, bytes);
  }
  return call.early != nullptr;
}

void Session::shrink_early(Call& call) {
  if (call.early) call.early->resize(call.untaken + call.in_use);
}

void Session::release_taken(CallId id) {
  Call* const call = find(id);
  if (call == nullptr) return;
  call->in_use = 0;
  shrink_early(*call);
}

bool Session::ask_for_room(Call& call) {
  if (!memory_.budget) return true;
  // A relayed message is converted, so it exists twice for a while.
  const std::size_t copies = memory_.use == MemoryUse::kRelayed ? 2 : 1;
  if (!call.room) {
    const std::size_t bytes =
        call.reader.is_compressed() ? limits_.message_bytes : call.reader.length();
    call.room = memory_.budget->ask(memory_.use, copies * bytes, memory_.wake);
  }
  asking_ = call.room->granted() ? 0 : call.id;
  return asking_ == 0;
}

bool Session::wants_input() const {
  return asking_ == 0 || !serves_client() || waiting_.size() < calls_.size() || unread_ != 0 ||
         !memory_.budget->is_short(MemoryUse::kEarly);
}

void Session::check_stalls_soon() {
  if (serves_client() && check_at_ == Instant::never()) check_at_ = now_ + kCheckStallEvery;
}

// Each check counts as its planned time: a pause of the node is not the client's fault.
void Session::check_stalls() {
  check_at_ = Instant::never();
  const auto note = [this](CallId id, Stall stall, bool has_stalled, std::shared_ptr<void>& noted) {
    if (!has_stalled || !memory_.note_stall) return noted.reset();
    if (!noted) noted = memory_.note_stall(stall, [this, id, stall] { end_stalled(id, stall); });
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
