#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "nodes/base/time.h"

namespace plumbline::sim {

// CPU time of unchanged programs on hosts, and of their supervisors. These are no children of the
// simulator, so the kernel does not count it for that process.
struct HostedTimes {
  std::int64_t servers_us = 0;
  std::int64_t clients_us = 0;  // with test commands, works and checks
  std::int64_t probes_us = 0;
  std::int64_t supervisors_us = 0;

  std::int64_t total_us() const { return servers_us + clients_us + probes_us + supervisors_us; }
  HostedTimes& operator+=(const HostedTimes& other) {
    servers_us += other.servers_us;
    clients_us += other.clients_us;
    probes_us += other.probes_us;
    supervisors_us += other.supervisors_us;
    return *this;
  }
};

// Where the simulation of this thread is. It lies in memory that the parent process shares, which
// can therefore notice a hang, and knows the place of any death.
struct Vitals {
  std::uint64_t beats = 0;  // grows as long as the simulation makes progress
  std::uint32_t timed = 0;  // the number of open TimedScopes
  Duration event_time_max;  // zero: no limit
  std::uint64_t stack_bytes = 0;

  // Of the event that began last, when it began.
  std::uint64_t event = 0;
  TrueTime now;
  std::uint64_t trace_hash = 0;
  std::uint64_t records = 0;
  std::uint64_t scheduled_for_now = 0;  // events without a delay, since the time last moved

  std::array<char, 24> node = {};   // the name of the node whose code runs, or empty
  std::array<char, 120> boot = {};  // what the boot of its servers waits for, or empty
  void set_boot(std::string_view text) { boot[text.copy(boot.data(), boot.size() - 1)] = '\0'; }

  // These end the process. The first is for _exit(), the second for events that stop the time.
  void (*on_exit)(int status) = nullptr;
  void (*on_standstill)() = nullptr;

  // The nodes are child processes with time limits of their own, so waiting is no sign of a hang.
  bool waits_for_children = false;
  // The parent asks such a run to end after this event, and to judge what has happened.
  bool is_interrupted = false;
  HostedTimes hosted = {};
};

// So many events without a delay, at one simulated time, count as endless.
constexpr std::uint64_t kScheduledForNowMax = 100'000;

// nullptr unless a parent process watches this thread.
inline constinit thread_local Vitals* vitals = nullptr;

// Of this process, and of the jobs that it has waited for.
inline constinit thread_local HostedTimes hosted_outside_of_jobs = {};
inline HostedTimes& hosted_times() {
  return vitals != nullptr ? vitals->hosted : hosted_outside_of_jobs;
}

// Marks code to which Vitals::event_time_max applies. Checkers, which may take long, are outside.
class TimedScope {
 public:
  TimedScope() {
    if (vitals == nullptr) return;
    if (vitals->timed == 0) ++vitals->beats;
    ++vitals->timed;
  }
  ~TimedScope() {
    if (vitals != nullptr) --vitals->timed;
  }
  TimedScope(const TimedScope&) = delete;
  TimedScope& operator=(const TimedScope&) = delete;
};

}  // namespace plumbline::sim
