#pragma once

#include <algorithm>
#include <memory>
#include <utility>

#include "nodes/fiber/sync.h"
#include "nodes/replica/reply.h"
#include "nodes/world/world.h"

// For fibers that carry out the request of a client.
namespace plumbline::replica {

// Between two attempts to find a leader.
inline constexpr Duration kAgainEvery = milliseconds(20);

// Hands `start` a callback, and suspends until it is called or the deadline has passed.
template <class Start>
Reply wait_for(Yield& yield, World& world, Instant deadline, const Start& start) {
  struct Wait {
    Reply reply{.how = Ended::kUnknown};
    fiber::Event ended;
  };
  const auto wait = std::make_shared<Wait>();
  start([wait](Reply reply) {
    wait->reply = std::move(reply);
    wait->ended.set();
  });
  wait->ended.wait_until(yield, world.tasks, deadline);
  return std::move(wait->reply);
}

// Repeats `attempt` until `limit`, while the request has not taken effect and may elsewhere or
// later. The first pauses are short, because a leader hands over within milliseconds.
template <class Attempt>
Reply try_until(Yield& yield, World& world, Instant limit, const Attempt& attempt) {
  constexpr Duration kPauseStep = milliseconds(1);
  for (Duration pause = kPauseStep;; pause = std::min(pause + kPauseStep, kAgainEvery)) {
    Reply reply = attempt();
    if (reply.how == Ended::kOverloaded && (reply.is_shed || yield.cancellation().is_cancelled()))
      return reply;
    if (reply.how == Ended::kOverloaded) pause = kAgainEvery;
    const bool may_try_again = reply.how == Ended::kNotLeader ||
                               reply.how == Ended::kNotCommitted ||
                               reply.how == Ended::kTransferring || reply.how == Ended::kOverloaded;
    const Instant again_at = world.clock.now() + pause;
    if (!may_try_again || again_at >= limit) return reply;
    world.tasks.sleep_until(yield, again_at);
  }
}

// True when the Group has applied all commands that were answered before the call.
bool catch_up(Yield& yield, World& world, auto& group, Instant deadline) {
  const auto attempt = [&] {
    return wait_for(yield, world, deadline,
                    [&](Done done) { group.catch_up(/*from_here=*/false, std::move(done)); });
  };
  return try_until(yield, world, deadline, attempt).how == Ended::kDone;
}

}  // namespace plumbline::replica
