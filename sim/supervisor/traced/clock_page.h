#pragma once

#include <ctime>
#include <string>
#include <utility>

#include "sim/supervisor/scheduler.h"
#include "sim/supervisor/traced/tracee.h"
#include "sim/supervisor/traced/vdso.h"

namespace plumbline::programs::supervisor {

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
class ClockPage {
 public:
  ClockPage();
  ClockPage(const ClockPage&) = delete;
  ~ClockPage();

  std::string path() const;
  // Returns the address of the library, or 0 if the thread may not map it.
  // REQUIRES: within before_entry(); `path` is the address of path() in the thread.
  static Word map_into(Tracee& thread, Word path);

  // Before the scheduler's thread runs, and after it has stopped.
  void publish(const Scheduler& scheduler, Nanos wall_offset);
  void count_reads(Scheduler& scheduler);

  // For a read by a system call. REQUIRES: 0 <= clock < 64.
  void note_read(int clock) { read_clocks_ |= Word{1} << clock; }
  // The set of the clocks that were read since the last call.
  Word take_read_clocks() { return std::exchange(read_clocks_, 0); }

 private:
  int file_;
  ClockValues* values_ = nullptr;
  Word read_clocks_ = 0;
};

}  // namespace plumbline::programs::supervisor
