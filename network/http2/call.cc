#include "network/http2/call.h"

#include "network/http2/connection.h"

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

}  // namespace plumbline::http2
