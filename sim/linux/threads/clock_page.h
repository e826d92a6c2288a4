#pragma once

#include <ctime>
#include <string>
#include <utility>

#include "sim/linux/supervisor/tracee.h"
#include "sim/linux/threads/scheduler.h"
#include "sim/linux/threads/vdso.h"

namespace plumbline::supervisor {

inline constexpr Nanos kSecond = 1'000'000'000;
inline constexpr Nanos kTick = kSecond / 100;  // of times() and /proc
// Runtimes reject a monotonic time of 0, and programs subtract durations from it.
inline constexpr Nanos kUptimeAtStart = 86'400 * kSecond;
// Sets of clock ids, as bits.
inline constexpr Word kWallClocks =
    1 << CLOCK_REALTIME | 1 << CLOCK_REALTIME_COARSE | 1 << CLOCK_TAI;
inline constexpr Word kSteadyClocks = 1 << CLOCK_MONOTONIC | 1 << CLOCK_MONOTONIC_RAW |
                                      1 << CLOCK_MONOTONIC_COARSE | 1 << CLOCK_BOOTTIME;

// Lets a program read clocks without a stop. A library takes the place of the kernel's vDSO, so
// static programs use it too. It reads the time from a page that all processes share with the
// supervisor. Only one thread runs at a time, so the page needs no lock.
//
// The library makes the reads that the scheduler would have made: it adds the tick to the time, and
// counts down the reads that are left. When none is left, it makes the system call.
//
// Order of calls
//  1. map_into(), at each exec.
//  2. In each turn of a thread: publish(), the thread runs, count_reads(). The latter repeats the
//     thread's reads in the scheduler. Code that lets the thread wait in between must count before
//     that, and publish again after it.
//  3. take_read_clocks(), at the end of a step.
//
// Invariants
//  1. A read gives the same time through the page as through a system call. So a process that may
//     not map the page sees the same clock.
//  2. Programs can write to the page. The supervisor therefore asserts nothing about its contents,
//     and counts at most the reads that it has allowed.
class ClockPage {
 public:
  ClockPage();
  ClockPage(const ClockPage&) = delete;
  ~ClockPage();

  std::string path() const;
  // In a fork, whose descriptor leads to a copy of the page.
  void follow_fork();
  // Returns the address of the library, or 0 if the thread may not map it.
  // REQUIRES: within before_entry(); `path` is the address of path() in the thread.
  static Word map_into(Tracee& thread, Word path);

  // Before the scheduler's thread runs, and after it has stopped.
  void publish(const Scheduler& scheduler, Nanos wall_offset);
  void count_reads(Scheduler& scheduler);
  // For the library's getcpu, before a thread runs.
  void publish_processor(unsigned processor);

  // For a read by a system call. REQUIRES: 0 <= clock < 64.
  void note_read(int clock);
  // The set of the clocks that were read since the last call.
  Word take_read_clocks() { return std::exchange(read_clocks_, 0); }

 private:
  int file_;
  ClockValues* values_ = nullptr;
  Word read_clocks_ = 0;
};

}  // namespace plumbline::supervisor
