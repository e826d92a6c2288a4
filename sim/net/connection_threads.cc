#include "sim/net/connection_threads.h"

#include <algorithm>

#include "sim/runtime.h"

namespace plumbline::sim {
namespace {

// A node is calm for one in so many runs of answers. Connections then move far more often than on a
// real machine.
constexpr std::uint64_t kAnswersOfRun = 8;
constexpr std::uint64_t kCalmOneIn = 8;
// A thread that has to wait for a core.
constexpr std::uint32_t kSlowBatchPpm = 20'000;
constexpr Duration kSlowBatchMax = milliseconds(10);

}  // namespace

Key SimConnectionThreads::key_of(const char* decision) const {
  return Key(decision).with(machine_.id).with(machine_.incarnation);
}

bool SimConnectionThreads::note_answer(Answers& /*of_connection*/, bool /*is_on_thread*/) {
  if (answers_++ % kAnswersOfRun == 0)
    is_busy_ = engine_.random.below(key_of("threads.busy").with(answers_), kCalmOneIn) != 0;
  return is_busy_;
}

void SimConnectionThreads::post(ThreadNumber from, ThreadNumber to, UniqueFunction<void()> call) {
  if (machine_.runtime->ending()) return;
  TrueTime arrival = engine_.now;
  if (from != to) {
    Way& way = ways_[{from, to}];
    const Key batch = key_of("threads.delay").with(from).with(to).with(way.calls++);
    const bool is_slow = engine_.random.chance(batch.of("threads.slow"), kSlowBatchPpm);
    const Duration most = is_slow ? kSlowBatchMax : microseconds(100);
    arrival = std::max(way.last_arrival, arrival + engine_.random.between(batch, {}, most));
    way.last_arrival = arrival;
  }
  engine_.post(arrival, machine_.owner(), std::move(call));
}

}  // namespace plumbline::sim
