#include "network/http1/presence.h"

#include <utility>

namespace plumbline::http1 {
namespace {

// Most requests are answered sooner, and need no further task.
constexpr Duration kWatchAfter = milliseconds(50);
constexpr Duration kFirstProbePause = milliseconds(2);
constexpr BytesView kStartOfResponse = "HTTP/1.";

}  // namespace

Presence::Presence(World& world, ServedRequest& request, Write write)
    : world_(world), request_(request), write_(std::move(write)) {
  has_written_.set();
  timer_ = world.tasks.call_at(world.clock.now() + kWatchAfter, [this] {
    timer_ = {};
    task_ = world_.tasks.spawn("http1 presence", [this](Yield& yield) { watch(yield); });
  });
  request.stop_reading = [this] {
    if (!is_probing_) stop();
  };
}

Presence::~Presence() {
  stop();
  cancellation_.cancel();
}

void Presence::stop() {
  if (timer_) world_.tasks.cancel_timer(std::exchange(timer_, {}));
  if (task_) world_.tasks.cancel(std::exchange(task_, {}));
}

std::size_t Presence::finish(Yield& yield) {
  has_written_.wait(yield);
  stop();
  return sent_;
}

void Presence::watch(Yield& yield) {
  if (request_.reader.in_head()) return;  // further requests come before the end of the stream
  char next = 0;
  const Result<std::size_t> size = request_.stream.read_or_rest(yield, {&next, 1});
  if (yield.rests()) return;
  if (!size) return cancellation_.cancel();
  if (*size != 0) return request_.reader.receive({&next, 1});
  is_probing_ = true;
  for (Duration pause = kFirstProbePause; sent_ < kStartOfResponse.size(); pause = pause * 4) {
    has_written_.clear();
    const bool is_there = write_(yield, kStartOfResponse.substr(sent_++, 1));
    has_written_.set();
    if (!is_there) return cancellation_.cancel();
    world_.tasks.sleep_until(yield, world_.clock.now() + pause);
  }
}

}  // namespace plumbline::http1
