#pragma once

#include <cstddef>
#include <list>
#include <memory>

#include "nodes/fiber/sync.h"
#include "nodes/world/cancellation.h"

namespace plumbline::fiber {

// Limits the requests that run at a time. The others wait, and are dropped if they are cancelled.
//
// Waiters begin in their order until the oldest gives up. The next ones would then time out
// while they run, so most turns go to the newest (adaptive LIFO: Maurer, "Fail at Scale", 2015).
class Turns {
  struct Queue;

 public:
  // A place in the queue, and then the right to run, until it is destroyed.
  class Turn {
   public:
    Turn(std::shared_ptr<Queue> queue, Cancellation cancellation, std::size_t weight);
    ~Turn();
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

    bool is_waiting() const { return is_waiting_; }
    bool is_granted() const { return is_granted_; }
    // REQUIRES: it waits.
    void drop();
    Event decided;  // set when it is granted or dropped

   private:
    friend Queue;

    const std::shared_ptr<Queue> queue_;
    const Cancellation cancellation_;
    const std::size_t weight_;
    std::list<Turn*>::iterator place_;
    bool is_waiting_ = false;
    bool is_granted_ = false;
  };

  // A request begins while the weights of the running ones sum to less than `capacity`.
  explicit Turns(std::size_t capacity);

  // A free turn is granted even to a cancelled request. The result may outlive this.
  std::unique_ptr<Turn> ask(const Cancellation& cancellation, std::size_t weight = 1);
  // Suspends until the turn is granted. Null: it was dropped.
  std::unique_ptr<Turn> take(Yield& yield, const Cancellation& cancellation);

  bool has_waiters() const;
  std::size_t capacity() const;
  void set_capacity(std::size_t capacity);

 private:
  std::shared_ptr<Queue> queue_;
};

}  // namespace plumbline::fiber
