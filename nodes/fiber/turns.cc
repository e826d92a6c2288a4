#include "nodes/fiber/turns.h"

#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::fiber {

struct Turns::Queue {
  // After the oldest waiter has given up.
  static constexpr std::size_t kTurnsForNewest = 64;
  // So a patient client is served during an overload too.
  static constexpr std::size_t kOldestEvery = 16;
  // All waiters are checked so often while one of them moves through the queue.
  static constexpr std::size_t kSweeps = 4;

  void grant(Turn& turn) {
    running += turn.weight_;
    turn.is_granted_ = true;
    turn.decided.set();
  }

  void remove(Turn& turn) {
    waiting.erase(turn.place_);
    turn.is_waiting_ = false;
  }

  // A waiter that leaves before an older one is only less patient, and must not cost that its turn.
  void drop(Turn& turn) {
    if (&turn == waiting.front()) turns_for_newest = kTurnsForNewest;
    remove(turn);
    turn.decided.set();
  }

  void sweep_sometimes() {
    if (++steps * kSweeps < waiting.size()) return;
    steps = 0;
    for (auto next = waiting.begin(); next != waiting.end();) {
      if (Turn& turn = **next++; turn.cancellation_.is_cancelled()) drop(turn);
    }
  }

  Turn& choose() {
    if (turns_for_newest == 0) return *waiting.front();
    --turns_for_newest;
    return ++choices % kOldestEvery == 0 ? *waiting.front() : *waiting.back();
  }

  void advance() {
    for (sweep_sometimes(); !waiting.empty(); sweep_sometimes()) {
      if (waiting.front()->cancellation_.is_cancelled()) {
        drop(*waiting.front());
      } else if (waiting.back()->cancellation_.is_cancelled()) {
        drop(*waiting.back());
      } else if (running < capacity) {
        Turn& next = choose();
        remove(next);
        grant(next);
      } else {
        return;
      }
    }
  }

  std::size_t capacity = 0;
  std::size_t running = 0;
  std::list<Turn*> waiting;
  std::size_t turns_for_newest = 0;
  std::size_t choices = 0;
  std::size_t steps = 0;  // since the last sweep
};

Turns::Turn::Turn(std::shared_ptr<Queue> queue, Cancellation cancellation, std::size_t weight)
    : queue_(std::move(queue)), cancellation_(std::move(cancellation)), weight_(weight) {
  if (queue_->running < queue_->capacity) {
    queue_->grant(*this);
    return;
  }
  is_waiting_ = true;
  place_ = queue_->waiting.insert(queue_->waiting.end(), this);
  queue_->advance();
}

Turns::Turn::~Turn() {
  if (is_waiting_) queue_->drop(*this);
  if (is_granted_) queue_->running -= weight_;
  queue_->advance();
}

void Turns::Turn::drop() {
  PLUMB_ASSERT(is_waiting_);
  queue_->drop(*this);
}

Turns::Turns(std::size_t capacity) : queue_(std::make_shared<Queue>()) { set_capacity(capacity); }

std::unique_ptr<Turns::Turn> Turns::ask(const Cancellation& cancellation, std::size_t weight) {
  return std::make_unique<Turn>(queue_, cancellation, weight);
}

std::unique_ptr<Turns::Turn> Turns::take(Yield& yield, const Cancellation& cancellation) {
  std::unique_ptr<Turn> turn = ask(cancellation);
  turn->decided.wait(yield);
  return turn->is_granted() ? std::move(turn) : nullptr;
}

bool Turns::has_waiters() const { return !queue_->waiting.empty(); }

std::size_t Turns::capacity() const { return queue_->capacity; }

void Turns::set_capacity(std::size_t capacity) {
  queue_->capacity = capacity;
  queue_->advance();
}

}  // namespace plumbline::fiber
