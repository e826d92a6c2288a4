#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "nodes/fiber/connection_threads.h"
#include "sim/engine.h"
#include "sim/machine.h"

namespace plumbline::sim {

// The connection threads of one incarnation. Their tasks are tasks of the node. The seed decides
// when the node counts as busy, and how long each batch of messages takes.
class SimConnectionThreads final : public ConnectionThreads {
 public:
  SimConnectionThreads(Engine& engine, Machine& machine, Tasks& tasks)
      : ConnectionThreads(engine.options.connection_threads),
        engine_(engine),
        machine_(machine),
        tasks_(tasks) {}

  using ConnectionThreads::end_loans;
  Duration busy_time(ThreadNumber) const override { return {}; }
  bool note_answer(Answers& of_connection, bool is_on_thread) override;

 private:
  // From one thread to another.
  struct Way {
    std::uint64_t calls = 0;
    TrueTime last_arrival;
  };

  Tasks& tasks_of(ThreadNumber) override { return tasks_; }
  void post(ThreadNumber from, ThreadNumber to, UniqueFunction<void()> call) override;
  Key key_of(const char* decision) const;

  Engine& engine_;
  Machine& machine_;
  Tasks& tasks_;
  std::uint64_t answers_ = 0;
  bool is_busy_ = false;
  std::map<std::pair<ThreadNumber, ThreadNumber>, Way> ways_;
};

}  // namespace plumbline::sim
