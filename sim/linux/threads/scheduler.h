#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/threads/pace.h"

namespace plumbline::supervisor {

using ThreadId = int;  // the number that the program sees, not the kernel's

// What a thread waits for.
struct Event {
  enum Kind {
    kNone,   // only a deadline or a signal ends the wait
    kInput,  // bytes on stdin
    kFiles,  // a change of any pipe or child process
    kFutex,  // a wake of `address` in `process`
    kExec,   // `process`, a child of vfork, calls exec or ends
    kReady,  // on a host: a descriptor of the thread `process` is ready
    kChild,  // on a host: a process ends
    kAio,    // an event in the context `address` of `process`
    kNote,   // a note about `address` from the simulator; `process` is its topic
    kSpin,   // a change of the memory on which the thread `process` spins
  };
  Kind kind = kNone;
  ThreadId process = 0;
  std::uint64_t address = 0;
  std::uint32_t bits = ~0U;  // a wake needs one of these in common with the wait

  bool operator==(const Event&) const = default;
};

enum class WokenBy { kEvent, kDeadline, kSignal };

// Decides which thread of a Program runs, what time it is, and each random number. It is a pure
// core: Program is its shell, and tells it what the threads do.
//
// The kernel's scheduler would make each run different. So one thread runs at a time, and it keeps
// the processor until it waits, yields or has made a call that takes time. The seed then picks one
// of the ready threads, each with the same chance, unless one is preferred for a signal. There are
// no time slices, because no clock advances while a thread computes. The Preempter can stop a
// thread between two calls, with hold() or give_way(), and can let priorities pick the threads.
//
//               wait(), hold(), or a nap
//     ready ---------------------------------> waiting
//           <---------------------------------
//            wake(), interrupt(), the deadline
//
// A thread can lose its processor without asking for that. A *hold* stands for a thread that the
// kernel has descheduled. A *nap* is imposed on a thread that polls, so that time passes.
//
// Order of calls, in each step
//  1. advance_to(), with the simulator's time.
//  2. next(). The shell runs that thread to its next stop, and reports what it has done:
//     begin_call(), and then perhaps wait(), wake(), yield() or a count_...() function.
//  3. The shell repeats 2 until next() returns nothing. next_deadline() is then the time of the
//     next step, unless input arrives earlier.
//
// Invariants
//  1. A thread is either ready, or has exactly one entry in the list of waiters.
//  2. next() returns only a thread that is ready and not paused.
//  3. Only the running thread begins a wait, so the waiters are in the order of their waits.
//  4. now() never decreases, and neither do the readings of the clock.
class Scheduler {
 public:
  static constexpr Nanos kClockReadCost = 200;  // unless work takes time
  // Runtimes measure their speed: .NET doubles some work until it has taken a microsecond. So after
  // 16 reads of the clock in a row, each further read takes longer. A logger may read that often
  // too, so other threads and messages are delayed only once the clock is kLeadMax ahead.
  static constexpr int kQuickReads = 16;
  static constexpr Nanos kSlowReadCost = 1'100;
  static constexpr Nanos kLeadMax = 30'000;
  // A thread that polls, but never waits, would keep a step from ending. It must take a nap after
  // 8 empty polls, 256 glances or timed calls, or 1,024 writes to its log. Each nap is longer by
  // kNapStep, so that a short loop loses little simulated time and an endless one takes little CPU
  // time. The time that the thread waits by itself shortens its next nap.
  static constexpr int kEmptyPoll = 32;
  static constexpr int kIdleMax = 256;
  static constexpr int kLogsMax = 1024;
  static constexpr Nanos kNapStep = 100'000;
  static constexpr Nanos kNapMax = 20'000'000;
  // A step ends when its work has taken this long. Messages between nodes are slower, so none
  // arrives before the time that its sender has read.
  static constexpr Nanos kStepMax = 50'000;

  void set_seed(std::uint64_t seed);
  // Keyed by the time, so that one more draw in a step changes nothing in later steps.
  std::uint64_t draw();
  // Keyed by the process, the size and the number of such requests, and so independent of time.
  std::string random_bytes(ThreadId process, std::size_t size);
  // From now on work takes time, beginning with the start of the program.
  void let_work_take_time();
  // The duration of the start covers the calls before this, however many files they load.
  void end_start() { is_starting_ = false; }
  bool is_starting() const { return is_starting_; }

  Nanos now() const { return now_; }
  // Ignores an earlier time: work may have moved the clock beyond the simulator's.
  void advance_to(Nanos time);
  // No thread runs before this time, and the present step ends if that is too far.
  void work_until(Nanos time) { now_ = std::max(now_, time); }
  std::optional<Nanos> next_deadline() const;
  void move_wall_clock(Nanos jump);
  Nanos cpu_time(ThreadId id) const;

  // The new thread is ready. REQUIRES: !has_thread(id).
  void add(ThreadId id);
  void remove(ThreadId id);
  bool has_thread(ThreadId id) const { return threads_.contains(id); }
  std::size_t thread_count() const { return threads_.size(); }
  // False during a nap or a hold, which the thread has not asked for.
  bool is_waiting(ThreadId id) const;
  // What the thread waits for, unless it is ready, naps or is held.
  std::optional<Event> wait_of(ThreadId id) const;
  // What the thread waits for, if it has no deadline.
  std::optional<Event> endless_wait_of(ThreadId id) const;
  // Whether another thread than the running one could run before that one wakes it, or ends.
  bool has_rival() const;
  // It visits each thread, so the shell calls it once in a step.
  void check_invariants() const;
  // The thread that runs now. It stays the same until it waits or yields. None if all wait, or
  // if the step has taken its time.
  std::optional<ThreadId> next();
  WokenBy woken_by(ThreadId id) const { return threads_.at(id).woken_by; }
  // Wakes up to `limit` threads, longest wait first, and returns their number.
  int wake(const Event& event, int limit = std::numeric_limits<int>::max());
  int requeue(const Event& from, const Event& to, int limit);
  void interrupt(ThreadId id);
  // Lets a ready thread run before the others.
  void prefer(ThreadId id);
  // With a seed, each thread has a drawn priority, and the highest ready one runs. A thread that
  // gives way or polls in vain drops below all others.
  void draw_priorities(std::optional<std::uint64_t> seed);
  // A paused thread can be woken, but does not run.
  void set_paused(ThreadId id, bool is_paused);
  bool is_paused(ThreadId id) const { return threads_.at(id).is_paused; }
  // Whether there was a wake of kFiles since the last call.
  bool take_change_of_files() { return std::exchange(have_files_changed_, false); }

  // These functions act on the thread that next() has returned last.
  void yield() { may_switch_ = true; }
  // A deadline that has passed makes this an empty poll.
  void wait(const Event& event, std::optional<Nanos> deadline = {});
  // The thread loses its processor. Only a signal brings it back sooner.
  void hold(Nanos duration) { suspend({running_, {}, now_ + duration, now_, true}); }
  // Another thread runs, if one is ready. It takes the time of a call.
  void give_way();
  // The deadline of the wait that has just begun is a time of the wall clock.
  void follow_wall_clock();
  // If work takes time, the call does, and another thread may run before it returns.
  void begin_call() { threads_.at(running_).is_in_call = is_timed_ && !is_starting_; }
  void make_call_instant() { threads_.at(running_).is_in_call = false; }
  // A glance is a call that a log line may need, such as a read of a clock. Glances and logs take
  // no time and draw nothing, and a log takes back the glances before it.
  void count_glance(int weight = 1);
  void count_log();
  void count_empty_poll();
  void count_progress() { threads_.at(running_).idle = {}; }
  void count_poll(bool has_found) { return has_found ? count_progress() : count_empty_poll(); }

  // Each read returns last_reading() + clock_tick(). The next reads_left() reads have the same
  // tick, and let no other thread run.
  Nanos read_clock();
  Nanos last_reading() const;
  Nanos clock_tick() const;
  int reads_left() const;

 private:
  struct Idleness {
    int polls = 0;
    int glances = 0;
    int logs = 0;
    int reads_in_a_row = 0;
  };
  struct State {
    bool is_ready = true;
    bool is_paused = false;
    bool is_in_call = false;
    bool is_preferred = false;
    WokenBy woken_by = WokenBy::kEvent;
    Idleness idle;
    Nanos nap = 0;
    Nanos cpu_time = 0;
    std::int64_t dropped = 0;  // the number of the last drop of its priority
  };
  struct Waiter {
    ThreadId id;
    Event event;
    std::optional<Nanos> deadline;
    Nanos since;
    bool is_nap;
    bool follows_wall_clock = false;
  };

  template <class Condition>
  int wake_if(WokenBy cause, Condition condition);
  void suspend(const Waiter& waiter);
  void nap_if_idle(State& thread);
  std::optional<ThreadId> choose_thread();
  void end_call(State& thread);

  std::uint64_t seed_ = 0;
  std::uint64_t draws_ = 0;
  std::map<std::pair<ThreadId, std::size_t>, std::uint64_t> random_requests_;
  Pace pace_;
  bool is_timed_ = false;
  bool is_starting_ = true;
  Nanos now_ = 0;
  Nanos step_began_ = 0;
  Nanos last_reading_ = 0;
  std::map<ThreadId, State> threads_;
  std::vector<Waiter> waiters_;  // longest wait first
  ThreadId running_ = 0;
  bool may_switch_ = true;
  bool must_switch_ = false;
  std::optional<std::uint64_t> priorities_;
  std::int64_t drops_ = 0;
  bool have_files_changed_ = false;
};

}  // namespace plumbline::supervisor
