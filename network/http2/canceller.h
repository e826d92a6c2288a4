#pragma once

#include "network/http2/client.h"

namespace plumbline::http2 {

inline constexpr Duration kAskIfWantedEvery = milliseconds(20);

// Cancels a call as soon as it is no longer wanted, for as long as this lives.
class Canceller {
 public:
  Canceller(World& world, ClientCall& call, const CallOptions& options)
      : world_(world), call_(call), options_(options) {
    if (options.is_wanted) ask_later();
  }
  ~Canceller() {
    if (timer_) world_.tasks.cancel_timer(timer_);
  }
  Canceller(const Canceller&) = delete;
  Canceller& operator=(const Canceller&) = delete;

 private:
  void ask_later() {
    timer_ = world_.tasks.call_at(world_.clock.now() + kAskIfWantedEvery, [this] {
      timer_ = {};
      if (options_.is_wanted()) {
        ask_later();
      } else {
        call_.cancel();
      }
    });
  }

  World& world_;
  ClientCall& call_;
  const CallOptions& options_;
  TimerId timer_;
};

}  // namespace plumbline::http2
