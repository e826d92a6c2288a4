#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "nodes/storage/engine.h"
#include "sim/simulated_code.h"
#include "sim/world.h"

namespace plumbline::storage {

inline constexpr NodeId kNode{1};

// GoogleTest locks and prints, which code of a node must not. So a node's task uses these.
template <class A, class B>
void expect_eq(const A& a, const B& b, const char* file = __builtin_FILE(),
               int line = __builtin_LINE()) {
  const sim::OutsideScope outside;
  if (a == b) return;
  ADD_FAILURE_AT(file, line) << ::testing::PrintToString(a) << " is not "
                             << ::testing::PrintToString(b);
}
template <class T>
bool expect_ok(const Result<T>& result, const char* file = __builtin_FILE(),
               int line = __builtin_LINE()) {
  const sim::OutsideScope outside;
  if (result.ok()) return true;
  ADD_FAILURE_AT(file, line) << result.error().message();
  return false;
}

// Small limits, so that a short workload flushes and compacts.
inline constexpr EngineOptions kSmall{
    .flush_bytes = 4 << 10, .cache_bytes = 32 << 10, .table_bytes = 8 << 10};

// A simulated node whose only task is `body`. It starts again after each call of run().
class OneEngine {
 public:
  using Body = std::function<void(Yield&, World&)>;

  explicit OneEngine(std::uint64_t seed = 1, sim::Options options = {})
      : simulation([&] {
          options.seed = seed;
          return options;
        }()) {
    simulation.add_node(kNode, "n1", [this](World& world) {
      return std::make_unique<TaskNode>(world, body_, finished_);
    });
  }

  // The next run() dies inside its disk call number `call`, counted from 0.
  void crash_in_call(std::uint64_t call, sim::CrashKind kind) {
    crash_ = [this, call, kind] { simulation.crash_in_disk_call(kNode, kind, call); };
  }

  // Starts the node, and runs `body` to its end or until the node dies. Returns whether it ended.
  bool run(Body body) {
    body_ = std::move(body);
    finished_ = false;
    simulation.kill(kNode);
    simulation.start(kNode);
    if (crash_) std::exchange(crash_, {})();
    simulation.run_until([this] { return finished_ || !simulation.is_up(kNode); },
                         simulation.now() + seconds(3'600));
    return finished_;
  }

  sim::Simulation simulation;

 private:
  class TaskNode final : public Node {
   public:
    TaskNode(World& world, const Body& body, bool& finished) {
      world.tasks.spawn("body", [&](Yield& yield) {
        // The first wait lets run() plan a crash. The second one does not end when the node dies.
        world.tasks.sleep_until(yield, world.clock.now());
        body(yield, world);
        world.tasks.sleep_until(yield, world.clock.now());
        finished = true;
      });
    }
  };

  Body body_;
  std::function<void()> crash_;
  bool finished_ = false;
};

}  // namespace plumbline::storage
