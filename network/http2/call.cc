#include "network/http2/call.h"

#include "network/http2/connection.h"
#include "nodes/world/memory_budget.h"

namespace plumbline::http2 {

std::optional<Bytes> Call::read(Yield& yield) {
  ++state_->readers;
  std::optional<Bytes> message = state_->messages.pop(yield);
  --state_->readers;
  if (message && !state_->over) {
    connection_->session().taken(state_->id, message->size());
    connection_->update();
  }
  return message;
}

void Call::wait_until_writable(Yield& yield) {
  while (!state_->over && connection_->session().is_full(state_->id)) {
    state_->writable.clear();
    state_->writable.wait(yield);
  }
}

bool Call::write(Yield& yield, Bytes message) {
  wait_until_writable(yield);
  if (state_->over) return false;
  connection_->session().send(state_->id, std::move(message));
  connection_->update();
  return true;
}

Room Call::wait_for_room(Yield& yield, std::size_t bytes) {
  wait_until_writable(yield);
  const Room room = memory_of(connection_->world())->ask(MemoryUse::kAnswer, bytes, [this] {
    state_->writable.set();
  });
  while (!state_->over && !room->granted()) {
    state_->writable.clear();
    state_->writable.wait(yield);
  }
  return state_->over ? nullptr : room;
}

bool Call::write(Yield& yield, Bytes message, Room room) {
  if (room) room->resize(message.size());
  return write(yield, std::move(message));
}

bool Call::write_shared(Yield& yield, std::vector<SharedBytes> parts) {
  Bytes message;
  for (const SharedBytes& part : parts) message += part->bytes;
  return write(yield, std::move(message));
}

}  // namespace plumbline::http2
