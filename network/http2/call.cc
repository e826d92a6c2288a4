#include "network/http2/call.h"

#include <string>
#include "network/http2/connection.h"
#include "network/http2/gzip.h"
#include "nodes/world/memory_budget.h"

namespace plumbline::http2 {

std::optional<Bytes> Call::read(Yield& yield) {
  const bool waits = state_->messages.empty() && !state_->messages.closed();
  const std::optional<ClientWait> wait =
      waits ? connection_->wait_for_client(yield, state_->id, Stall::kSending) : std::nullopt;
  return yield.run_steps([&] { return read_or_rest(yield); });
}

std::optional<Bytes> Call::read_or_rest(Yield& yield) {
  state_->room = nullptr;
  if (std::exchange(state_->holds_taken, false) && !state_->over)
    connection_->release_taken(state_->id);
  std::optional<Received> message = state_->messages.pop_or_rest(yield);
  state_->is_awaited = yield.rests();
  if (!message) return std::nullopt;
  state_->room = std::move(message->room);
  // After a short last message, the session has no window to open and no memory to free.
  const bool is_done = state_->messages.closed() && state_->messages.empty() &&
                       message->bytes.size() + kPrefixBytes <= kCallBufferBytes;
  if (!state_->over && !is_done) {
    state_->holds_taken = true;
    connection_->taken(state_->id, message->bytes.size());
    connection_->update();
  }
  if (state_->on_message != nullptr) (*state_->on_message)(state_->metadata);
  if (!message->is_compressed) return std::move(message->bytes);
  GrpcStatus status = decompress(yield, message->bytes);
  if (status.ok()) return std::move(message->bytes);
  connection_->abort(state_->id, std::move(status));
  connection_->update();
  while (state_->messages.try_pop()) continue;
  return std::nullopt;
}

// A long message has room for the longest result already. A short one must not wait for room,
// because it may hold some of the same share.
GrpcStatus Call::decompress(Yield& yield, Bytes& message) {
  const std::size_t size = size_in_gzip(message);
  if (const std::size_t most = connection_->limits().message_bytes; size > most) {
    return {GrpcCode::kResourceExhausted, "received a message of " + std::to_string(size) +
                                              " bytes after decompression; the limit is " +
                                              std::to_string(most)};
  }
  if (!state_->room && size > kCallBufferBytes) {
    state_->room = connection_->memory().try_take(MemoryUse::kRequest, size);
    if (!state_->room) return no_memory_for_request();
  }
  if (state_->room) state_->room->resize(size);
  std::optional<Bytes> plain;
  const bool is_long = size + message.size() > MemoryBudget::kSmallBytes && !yield.rests();
  connection_->workers().run_for_client(is_long ? yield : Yield::never(), ClientWork::kShort,
                                        cancellation(), [&] { plain = gunzip(message); });
  if (!plain) return {GrpcCode::kInternal, "a compressed message is no valid gzip"};
  message = std::move(*plain);
  return {};
}

void Call::wait_until_writable(Yield& yield) {
  if (state_->over || !connection_->is_full(*state_)) return;
  const auto wait = connection_->wait_for_client(yield, state_->id, Stall::kReading);
  yield.run_steps([&] { return rest_until_writable(yield); });
}

bool Call::rest_until_writable(Yield& yield) {
  const bool is_full = !state_->over && connection_->is_full(*state_);
  if (is_full) state_->writable.rest(yield);
  return is_full;
}

bool Call::rest_until_over(Yield& yield) {
  if (!state_->over) state_->ended.rest(yield);
  return !state_->over;
}

bool Call::needs_room(std::size_t bytes) const {
  return connection_->is_server() && connection_->unread(*state_) + bytes > kCallBufferBytes;
}

Room Call::wait_for_room(Yield& yield, std::size_t bytes) {
  wait_until_writable(yield);
  if (state_->over) return nullptr;
  const fiber::Waker waker = yield.waker();
  Room room = connection_->memory().ask(MemoryUse::kAnswer, needs_room(bytes) ? bytes : 0,
                                        [waker] { waker.wake(); });
  if (room->granted()) return room;
  state_->waiting_for_room.push_back(waker);
  yield.suspend();
  std::erase_if(state_->waiting_for_room,
                [&](const auto& one) { return one.fiber == waker.fiber; });
  return state_->over ? nullptr : room;
}

// Waiting slows a stream of small messages down. A large one is freed sooner by sending it.
Room Call::room_to_write(Yield& yield, std::size_t bytes, Room room) {
  const bool has_room = room && room->bytes() != 0;
  if (has_room) room->resize(bytes);
  wait_until_writable(yield);
  if (has_room) return room;
  if (state_->over || !needs_room(bytes)) return nullptr;
  if (bytes <= MemoryBudget::kSmallBytes) return wait_for_room(yield, bytes);
  return connection_->memory().count(MemoryUse::kAnswer, bytes);
}

bool Call::write(Yield& yield, Bytes message) { return write(yield, std::move(message), nullptr); }

bool Call::write(Yield& yield, Bytes message, Room room) {
  room = room_to_write(yield, message.size(), std::move(room));
  if (state_->over) return false;
  if (room) {
    connection_->send_piece(*state_, {{message_prefix(message.size())}});
    connection_->send_piece(*state_, {{std::move(message), std::move(room)}});
  } else {
    connection_->send(*state_, std::move(message));
  }
  connection_->update();
  return true;
}

bool Call::write_part(Yield& yield, SharedBytes part) {
  wait_until_writable(yield);
  if (state_->over) return false;
  Room room;
  if (!part->room && needs_room(part->bytes.size())) {
    room = connection_->memory().count(MemoryUse::kAnswer, part->bytes.size());
  }
  connection_->send_piece(*state_, {{.room = std::move(room)}, std::move(part)});
  connection_->update();
  return true;
}

// The parts may hold room, so this must not wait for more.
bool Call::write_shared(Yield& yield, std::vector<SharedBytes> parts) {
  wait_until_writable(yield);
  if (state_->over) return false;
  std::size_t length = 0;
  std::size_t uncounted = 0;
  for (const SharedBytes& part : parts) {
    length += part->bytes.size();
    if (!part->room) uncounted += part->bytes.size();
  }
  const Room room =
      needs_room(uncounted) ? connection_->memory().count(MemoryUse::kAnswer, uncounted) : nullptr;
  connection_->send_piece(*state_, {{message_prefix(length)}});
  for (SharedBytes& part : parts)
    connection_->send_piece(*state_, {{.room = room}, std::move(part)});
  connection_->update();
  return true;
}

}  // namespace plumbline::http2
