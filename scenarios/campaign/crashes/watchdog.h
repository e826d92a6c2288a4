#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "nodes/base/time.h"
#include "scenarios/campaign/crashes/black_box.h"

namespace plumbline::scenarios {

// What the kernel reports of a process.
struct ProcessUse {
  Duration computed;       // since its start
  bool is_asleep = false;  // it waits, but not for a processor, a disk or a debugger
};

// Adds up how long one event has computed or slept. Other load on the machine adds nothing.
class EventTimer {
 public:
  static constexpr Duration kInterval = milliseconds(20);

  // REQUIRES: at least kInterval has passed since the last call.
  void add(ProcessUse use);
  Duration total() const { return computed_ + slept_; }
  bool has_mostly_slept() const { return slept_ > computed_; }

 private:
  std::optional<Duration> before_;
  Duration computed_;
  Duration slept_;
};

// In the parent of a job: ends the job when one event exceeds its time limit.
class Watchdog {
 public:
  // To be called once in each EventTimer::kInterval, or more often.
  void check(pid_t job, BlackBox& box);
  // Of the events that have ended; accurate to a few intervals.
  Duration longest_event() const { return longest_; }
  // How long the job has computed or slept. Time in which it waited for a processor is left out.
  Duration time_used() const { return whole_job_.total(); }
  // Now and then, for a run of a program that takes long: its simulated time, what its boot waits
  // for, and the node that has run most since the last such text. Otherwise empty.
  std::string take_progress(const sim::Vitals& vitals);

 private:
  Duration checked_at_;
  std::uint64_t beats_ = 0;
  bool is_dying_ = false;
  EventTimer timer_;
  Duration longest_;
  EventTimer whole_job_;
  std::optional<Duration> progress_due_;
  std::map<std::string, int> samples_;  // of the node that runs; "" stands for none
};

// While it exists, this limit replaces longer ones in this process and in its jobs; zero has no
// effect. It is for the many variations of a run that is known to hang.
class ShorterEventLimit {
 public:
  explicit ShorterEventLimit(Duration limit);
  ~ShorterEventLimit();
  ShorterEventLimit(const ShorterEventLimit&) = delete;
  ShorterEventLimit& operator=(const ShorterEventLimit&) = delete;

 private:
  Duration before_;
};

// Of this machine, since some moment in the past.
Duration monotonic_time();

}  // namespace plumbline::scenarios
