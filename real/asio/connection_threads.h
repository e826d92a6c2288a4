#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/fiber/connection_threads.h"
#include "real/asio/clock.h"
#include "real/asio/life.h"
#include "real/asio/loop_load.h"

namespace plumbline::real {

// Threads that each have an event loop, fibers and timers of their own.
class AsioConnectionThreads final : public ConnectionThreads {
 public:
  // `life` is that of the node, and `clock` outlives the result.
  static Result<std::unique_ptr<AsioConnectionThreads>> start(std::size_t count,
                                                              std::shared_ptr<Life> life,
                                                              const AsioClock& clock);
  ~AsioConnectionThreads() override;

  // Waits for the end of the threads. Unless the node has halted, they first write its last
  // answers.
  void stop();
  using ConnectionThreads::end_loans;
  Duration busy_time(ThreadNumber thread) const override;
  bool note_answer(Answers& of_connection, bool is_on_thread) override;

 private:
  struct Thread;

  AsioConnectionThreads(std::size_t count, std::shared_ptr<Life> life, const AsioClock& clock);

  Tasks& tasks_of(ThreadNumber thread) override;
  void post(ThreadNumber from, ThreadNumber to, UniqueFunction<void()> call) override;
  void end_period_if_due();

  const std::shared_ptr<Life> life_;
  const AsioClock& clock_;
  std::vector<std::unique_ptr<Thread>> threads_;
  const bool always_moves_;
  const bool ignores_idle_time_;

  alignas(64) LoopLoad load_;
  LoopLoad::Period period_;
  Instant period_began_;
  Duration cpu_time_before_;
  Duration idle_time_before_;
  std::uint64_t turn_ = 0;  // of the last answer
  std::uint64_t answers_ = 0;
};

}  // namespace plumbline::real
