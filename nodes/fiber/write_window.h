#pragma once

#include <cstddef>
#include <memory>

#include "nodes/world/world.h"

namespace plumbline {

// Limits the writes of clients that a node has begun and not finished. A write that has begun
// cannot be taken back, so the excess of an overload must wait here, in the order of turns.h.
//
// The window grows while writes finish quickly, and shrinks while they are slow.
class WriteWindow {
 public:
  // Held until the write has finished. Null: the write must not begin.
  using Pass = std::shared_ptr<void>;

  // REQUIRES: this lives as long as its node.
  explicit WriteWindow(World& world);

  // Suspends until the write may begin, the task's request is cancelled, or the time is over.
  Pass enter(Yield& yield, std::size_t bytes, Instant deadline);
  // The same without a stack. Calls `then` at once, or later from another task.
  void enter(const Cancellation& cancellation, std::size_t bytes, UniqueFunction<void(Pass)> then);

 private:
  class Window;
  std::shared_ptr<Window> window_;
};

}  // namespace plumbline
