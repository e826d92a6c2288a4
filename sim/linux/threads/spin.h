#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "sim/linux/threads/cycle.h"
#include "sim/linux/threads/scheduler.h"

namespace plumbline::supervisor {

class Program;
struct Thread;

// A thread that waits in a cycle, because only another thread or a signal can end that.
struct Spin {
  Cycle cycle;
  Nanos since = 0;
  Nanos nap = 0;             // it notices a change of its memory within this time
  std::size_t position = 0;  // in the cycle
  Nanos last_check = 0;      // for a hang
  bool is_ending = false;    // the memory has changed
  std::string memory = {};   // of the cycle, when the thread was there

  bool has_changed(const Tracee& thread) const {
    return is_ending || cycle.read_memory(thread) != memory;
  }
};

// The threads of one Program that spin.
//
// Only one thread runs at a time. A thread that waits for another one in a loop without a system
// call would therefore run for ever. So the supervisor interrupts a thread that has computed for
// long, and looks for a Cycle by single steps. A thread in a cycle then waits in the scheduler.
//
//              a cycle is found               its memory changes
//     running ------------------> spinning ----------------------> ending
//        ^                           | a signal                      | after a drawn delay
//        +---------------------------+-------------------------------+
//
// A real timer decides when a thread is examined. That changes no result: a thread in a cycle has
// the same states however long it runs, and any other thread goes on as if nothing had happened.
//
// Order of calls: wake_spinning_threads() before the scheduler picks a thread; run_to_next_stop()
// for that thread; check_for_deadlock() when no thread can run.
//
// Invariants
//  1. A thread has an entry in `waiting` from the start of its wait until its next turn. So it has
//     none while it runs.
//  2. Spin::position is an index of Cycle::addresses.
//  3. 0 < Spin::nap <= Scheduler::kNapMax, so time passes even if threads wake each other for ever.
struct Spins {
  std::map<ThreadId, Spin> waiting;
  // The lengths of the cycles so far, by the addresses of their instructions. They only save time.
  std::map<Word, std::size_t> known_lengths;
};

// Resumes the thread with this signal, and returns the status of waitpid for its next stop. It
// returns nothing if the thread spins, and has begun to wait in the scheduler. Throws at a hang.
std::optional<int> run_to_next_stop(Program& program, Thread& thread, int signal);

// Wakes each thread whose cycle uses memory that has changed.
void wake_spinning_threads(Program& program);

// Throws if the threads spin or wait for each other, so that no timer or input can help them.
void check_for_deadlock(const Program& program);

}  // namespace plumbline::supervisor
