#pragma once

#include <algorithm>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/base/ledger_marks.h"
#include "nodes/fiber/fiber.h"

namespace plumbline::fiber {

// A flag that fibers wait for. set() releases everybody and stays set until clear().
class Event {
 public:
  void set() {
    set_ = true;
    if (latest_.scheduler == nullptr) return;
    const Waker latest = std::exchange(latest_, {});
    for (const Waker& waker : std::exchange(earlier_, {})) waker.wake();
    latest.wake();
  }
  void clear() { set_ = false; }
  // Suspends until set.
  void wait(Yield& yield) {
    while (!set_) {
      add(yield.waker());
      yield.suspend();
    }
  }
  // Rests until the next set().
  void rest(Yield& yield) { add(yield.rest()); }
  // Suspends until set or until the clock reads `deadline`; true when set.
  bool wait_until(Yield& yield, Tasks& tasks, Instant deadline) {
    bool expired = false;
    while (!set_ && !expired) {
      const Waker waker = yield.waker();
      const TimerId timer = tasks.call_at(deadline, [&expired, waker] {
        if (waker.wake()) expired = true;  // otherwise this stack is gone
      });
      add(waker);
      yield.suspend();
      tasks.cancel_timer(timer);
    }
    return set_;
  }

 private:
  // A task that something else has woken leaves its waker here.
  void add(const Waker& waker) {
    const Waker before = std::exchange(latest_, waker);
    if (!before.is_pending()) return;
    if (earlier_.size() == earlier_.capacity()) {
      std::erase_if(earlier_, [](const Waker& one) { return !one.is_pending(); });
      earlier_.reserve(2 * earlier_.size());
    }
    earlier_.push_back(before);
  }

  bool set_ = false;
  // Most events have one waiter, which needs no allocation.
  Waker latest_;
  std::vector<Waker> earlier_;
};

// The timer of a task that rests.
class Alarm {
 public:
  explicit Alarm(Tasks& tasks) : tasks_(tasks) {}
  ~Alarm() { cancel(); }
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  void rest_until(Yield& yield, Instant when) {
    cancel();
    timer_ = tasks_.call_at(when, [waker = yield.rest()] { waker.wake(); });
  }

 private:
  void cancel() {
    if (timer_) tasks_.cancel_timer(timer_);
  }

  Tasks& tasks_;
  TimerId timer_;
};

// Lets one fiber at a time do something during which it may suspend. Waiting fibers take turns in
// no particular order.
class Mutex {
 public:
  Mutex() { free_.set(); }

 private:
  friend class Lock;
  Event free_;
};

// Suspends until the mutex is free, and holds it until the end of the block.
class Lock {
 public:
  Lock(Mutex& mutex, Yield& yield) : mutex_(mutex) {
    mutex_.free_.wait(yield);
    mutex_.free_.clear();
  }
  ~Lock() { mutex_.free_.set(); }
  Lock(const Lock&) = delete;
  Lock& operator=(const Lock&) = delete;

 private:
  Mutex& mutex_;
};

// A queue between fibers. push() never suspends and may be called from timers and receivers; pop()
// suspends while empty. Closing lets readers take what is there and then see nothing.
template <class T>
class Channel {
 public:
  void push(T item) {
    if (closed_) return;
    items_.emplace_back(std::move(item), marks::note_queued());
    wake_one();
  }
  void close() {
    closed_ = true;
    while (!waiting_.empty()) wake_one();
  }
  bool closed() const { return closed_; }
  std::size_t size() const { return items_.size(); }
  bool empty() const { return items_.empty(); }

  // Suspends until there is an item; nothing once the channel is closed and drained.
  std::optional<T> pop(Yield& yield) {
    while (items_.empty()) {
      if (closed_) return std::nullopt;
      waiting_.push_back(yield.waker());
      yield.suspend();
    }
    return try_pop();
  }
  std::optional<T> pop_or_rest(Yield& yield) {
    if (!items_.empty() || closed_) return try_pop();
    const Waker waker = yield.rest();
    if (!waiting_.empty() && waiting_.back().fiber == waker.fiber) waiting_.pop_back();
    waiting_.push_back(waker);
    return std::nullopt;
  }
  std::optional<T> try_pop() {
    if (items_.empty()) return std::nullopt;
    std::optional<T> item(std::move(items_.front().first));
    marks::note_taken(items_.front().second);
    items_.pop_front();
    return item;
  }

 private:
  void wake_one() {
    while (!waiting_.empty()) {
      const Waker waker = waiting_.front();
      waiting_.pop_front();
      if (waker.wake()) return;
    }
  }

  // Each open call has a channel, and an empty deque would take 600 bytes.
  std::list<std::pair<T, std::uint64_t>> items_;  // each with its ticket
  std::list<Waker> waiting_;
  bool closed_ = false;
};

}  // namespace plumbline::fiber
