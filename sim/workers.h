#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <list>
#include <optional>

#include "nodes/fiber/fiber.h"
#include "nodes/fiber/turns.h"
#include "nodes/world/workers.h"
#include "sim/engine.h"

namespace plumbline::sim {

struct Machine;

// The Workers of one incarnation. A call runs in one piece on the caller's stack, and its caller
// waits for the time that the disk would have taken. Posted jobs run one after the other: a long
// one delays the next.
class SimWorkers final : public Workers {
 public:
  SimWorkers(Engine& engine, Machine& machine) : engine_(engine), machine_(machine) {}

  void run(Yield& yield, UniqueFunction<void()> call) override;
  void post(const void* owner, UniqueFunction<void()> job) override;
  std::size_t withdraw(const void* owner) override;
  bool run_for_client(Yield& yield, ClientWork kind, const Cancellation& cancellation,
                      UniqueFunction<void()> call) override;

  // Runs the oldest posted job now, for a call that cannot go on before another thread has done
  // something. False when there is none. Also works while the node ends.
  bool run_next();
  // A disk that has become faster does the rest of each call and job at its new speed.
  void speed_changed();
  // For libraries that draw ids from the machine: never the same again.
  std::uint64_t unique_bits();
  // For libraries whose threads have a random generator each.
  std::uint32_t& generator() { return generator_; }

 private:
  struct Job {
    const void* owner;
    UniqueFunction<void()> run;
  };

  // When some work ends, if the disk stays so slow.
  struct End {
    TrueTime at;
    std::uint64_t slow_percent = 0;
  };
  struct Wait {
    End end;
    fiber::Waker waker;
    EventHandle event = {};
  };

  bool bring_forward(End& end) const;
  void post_end(std::list<Wait>::iterator wait);
  template <class Call>
  Duration time_of(Call&& call);
  void arm();

  Engine& engine_;
  Machine& machine_;
  std::deque<Job> jobs_;
  std::list<Wait> waits_;
  std::array<fiber::Turns, kKindsOfClientWork> turns_{fiber::Turns(256), fiber::Turns(8),
                                                      fiber::Turns(4)};
  End last_job_;
  std::optional<EventHandle> armed_;
  std::uint64_t ids_ = 0;
  std::uint32_t generator_ = 1;
};

}  // namespace plumbline::sim
