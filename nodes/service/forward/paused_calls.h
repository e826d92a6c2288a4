#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "network/http2/server.h"
#include "nodes/fiber/sync.h"
#include "nodes/replica/reply.h"
#include "nodes/world/world.h"

namespace plumbline::forward {

// The first attempt of a request, which has begun while no fiber waits for it.
struct FirstAttempt {
  Instant began;
  Term term;
  std::optional<replica::Reply> reply = {};
  fiber::Event ended = {};
  std::optional<std::size_t> place = {};  // in PausedCalls
};

// Calls that wait for their first attempts without a fiber or a timer. Nearly all attempts end
// within milliseconds. One timer resumes the other calls, which then wait on fibers like any call.
// So time limits and repetitions have one implementation, in Executor.
class PausedCalls {
 public:
  static constexpr Duration kPauseMax = milliseconds(250);

  explicit PausedCalls(World& world) : world_(world) {}

  std::shared_ptr<FirstAttempt> add(http2::ServerCall call, Term term);
  void end(FirstAttempt& attempt, replica::Reply reply);

 private:
  void resume(std::size_t place);

  World& world_;
  std::vector<std::pair<std::shared_ptr<FirstAttempt>, http2::ServerCall>> calls_;
  bool has_timer_ = false;
};

}  // namespace plumbline::forward
