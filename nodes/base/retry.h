#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <utility>

#include "nodes/base/attempt_limit.h"
#include "nodes/base/time.h"

namespace plumbline {

// How a client tries one server after the other, until a definite answer or the deadline.
struct Retry {
  enum Verdict : std::uint8_t {
    kAnswered,  // the answer holds for the request, whatever became of earlier attempts
    kRefused,   // this attempt had no effect, and another one would be refused too
    kFailed,    // this attempt had no effect, and another one may succeed
    kUnknown,   // this attempt may have taken effect, or may yet
  };
  struct Attempt {
    Verdict verdict;
    std::optional<std::size_t> hint = {};  // the position of the server to ask next
    // The server has refused it as overloaded. The longer that took, the longer is its queue, so
    // the next pause lasts at least four times as long, up to a second.
    bool is_overloaded = false;
  };
  // Returns the time to wait after a failure, given the number of failures before that one. If it
  // returns nothing, the next attempt begins at once.
  using Pause = std::function<std::optional<Duration>(int)>;
  static Pause always(Duration length) {
    return [length](int) { return length; };
  }

  // The position of the server to ask. The client keeps it from one request to the next.
  std::size_t& server;
  // Without this number the position only grows, and the client takes it modulo its list.
  std::size_t servers = std::numeric_limits<std::size_t>::max();
  // Whether the request may arrive twice, because it only reads or a session detects the repeat.
  bool may_repeat = false;
  Instant deadline = Instant::never();
  // The time for one attempt. By default, an attempt may last until the deadline.
  std::optional<Duration> patience = {};
  bool patience_grows = false;  // see AttemptLimit
  // Without a pause, each server is asked once.
  Pause pause = {};
  // The client gives up as soon as a pause would leave no more than this time for the next attempt.
  Duration reserve = {};
  // Instead of that, the client gives up exactly at the deadline, even before its first attempt.
  bool waits_for_deadline = false;

  // `ask(limit)` makes one Attempt at `server`, which ends by `limit`. Returns the verdict on the
  // whole request. The clock and the tasks are those of `world`.
  Verdict run(auto& yield, auto& world, const auto& ask) const {
    AttemptLimit limit(patience.value_or(Duration()), deadline);
    bool in_doubt = false;
    std::size_t turn = server;  // the last server that was not asked because of a hint
    bool is_hinted = false;
    for (int failures = 0; !waits_for_deadline || world.clock.now() < deadline; ++failures) {
      const std::size_t asked = server;
      const Instant began = world.clock.now();
      const Attempt attempt = ask(patience ? limit.begin(began) : deadline);
      const Duration rest = attempt.is_overloaded
                                ? std::min((world.clock.now() - began) * 4, seconds(1))
                                : Duration();
      if (patience_grows) limit.end(world.clock.now());
      if (attempt.verdict == kAnswered) return kAnswered;
      // One server's refusal does not undo an earlier attempt that another server may have taken.
      if (attempt.verdict == kRefused) return in_doubt ? kUnknown : kRefused;
      in_doubt = in_doubt || attempt.verdict == kUnknown;
      if (!std::exchange(is_hinted, attempt.hint.has_value())) turn = asked;
      // Concurrent requests that fail at the same server must advance the position only once.
      server = attempt.hint.value_or(server == asked ? next_after(turn, asked) : server);
      if ((in_doubt && !may_repeat) || !wait_for_next(yield, world, failures, rest)) break;
    }
    return in_doubt ? kUnknown : kFailed;
  }

 private:
  // The list goes on from where a hint left it. Otherwise a server with an outdated hint would
  // send the client back again and again.
  std::size_t next_after(std::size_t turn, std::size_t failed) const {
    const std::size_t next = (turn + 1) % servers;
    return next == failed ? (next + 1) % servers : next;
  }

  // Returns false if the client gives up.
  bool wait_for_next(auto& yield, auto& world, int failures, Duration rest) const {
    if (!pause) return static_cast<std::size_t>(failures) + 1 < servers;
    const std::optional<Duration> length = pause(failures);
    if (!length && rest == Duration()) return world.clock.now() < deadline;
    const Instant end = world.clock.now() + std::max(length.value_or(rest), rest);
    if (!waits_for_deadline && end + reserve >= deadline) return false;
    world.tasks.sleep_until(yield, std::min(end, deadline));
    return true;
  }
};

}  // namespace plumbline
