#pragma once

#include <memory>
#include <utility>

#include "nodes/fiber/sync.h"
#include "nodes/world/world.h"

namespace plumbline::partition {

// Wakes the fibers that wait for a change. Without any, it takes no memory of its own.
class Signal {
 public:
  void notify() {
    if (next_ != nullptr) std::exchange(next_, nullptr)->set();
  }

  // Suspends until `holds()`. False if that takes until the deadline.
  template <class Condition>
  bool wait(Yield& yield, World& world, Instant deadline, const Condition& holds) {
    while (!holds()) {
      if (next_ == nullptr) next_ = std::make_shared<fiber::Event>();
      const std::shared_ptr<fiber::Event> next = next_;
      if (deadline == Instant::never()) {
        next->wait(yield);
      } else if (!next->wait_until(yield, world.tasks, deadline)) {
        return false;
      }
    }
    return true;
  }

 private:
  std::shared_ptr<fiber::Event> next_;
};

}  // namespace plumbline::partition
