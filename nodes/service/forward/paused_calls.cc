#include "nodes/service/forward/paused_calls.h"

namespace plumbline::forward {

std::shared_ptr<FirstAttempt> PausedCalls::add(http2::ServerCall call, Term term) {
  const Instant now = world_.clock.now();
  if (!std::exchange(has_timer_, true)) {
    world_.tasks.call_at(now + kPauseMax, [this] {
      has_timer_ = false;
      while (!calls_.empty()) resume(calls_.size() - 1);
    });
  }
  auto attempt = std::make_shared<FirstAttempt>(
      FirstAttempt{.began = now, .term = term, .place = calls_.size()});
  calls_.emplace_back(attempt, std::move(call));
  return attempt;
}

void PausedCalls::end(FirstAttempt& attempt, replica::Reply reply) {
  attempt.reply = std::move(reply);
  attempt.ended.set();
  if (attempt.place) resume(*attempt.place);
}

void PausedCalls::resume(std::size_t place) {
  std::swap(calls_[place], calls_.back());
  calls_[place].first->place = place;
  auto& [attempt, call] = calls_.back();
  attempt->place.reset();
  call.resume();
  calls_.pop_back();
}

}  // namespace plumbline::forward
