#include <sys/syscall.h>
#include <sys/time.h>
#include <algorithm>
#include <cerrno>
#include <ctime>

#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

constexpr Nanos kSecondsMax = 8'000'000'000;  // a time of centuries means no deadline
constexpr Word kCoarseClocks = 1 << CLOCK_REALTIME_COARSE | 1 << CLOCK_MONOTONIC_COARSE;
constexpr Nanos kCoarseStep = 1'000'000;  // they claim it, but read as the others do
constexpr int kOfThread = 4;              // in a negative clock

bool is_clock_in(Word clocks, int clock) {
  return clock >= 0 && clock < 64 && (clocks >> clock & 1) != 0;
}

bool is_cpu_clock(int clock) {
  return clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
}

Nanos read_clock(Program& program, const Thread& thread, int clock) {
  const Nanos now = program.scheduler.read_clock();
  if (is_clock_in(kWallClocks | kSteadyClocks, clock)) program.clock_page.note_read(clock);
  if (!is_cpu_clock(clock)) return now + offset_of(program, thread, clock);
  return read_cpu_clock(program, absolute_clock(program, thread, clock));
}

// Go's runtime polls with sleeps of 20 µs, each of which costs a step. Such sleeps end later
// and later while the thread makes no other call.
Nanos delay_of_sleep(const Program& program, const Thread& thread, Nanos deadline) {
  if (time_left(program, deadline) > kTimerSlack) return 0;
  return std::min<Nanos>(thread.repeats_of_call, 4) * 3 * kTimerSlack;
}

void handle_sleep(Program& program, Thread& thread, int clock, bool is_absolute, Word time,
                  Word remainder) {
  offset_of(program, thread, clock);
  fail_unless(time != 0, EFAULT);
  const std::optional<Nanos> deadline = is_absolute ? load_deadline(program, thread, time, clock)
                                                    : load_timeout(program, thread, time);
  const bool is_delayed = deadline && !is_absolute;
  program.scheduler.wait(
      {}, is_delayed ? *deadline + delay_of_sleep(program, thread, *deadline) : deadline);
  if (is_absolute && is_wall_clock(clock)) program.scheduler.follow_wall_clock();
  thread.on_wake = [=, &program, &thread](WokenBy cause) {
    thread.answer(cause == WokenBy::kSignal ? -EINTR : 0);
    if (cause != WokenBy::kSignal || is_absolute) return;
    store_time(thread, remainder, deadline ? time_left(program, *deadline) : kSecondsMax * kSecond);
  };
}

}  // namespace

Nanos load_time(const Thread& thread, Word address, Nanos unit) {
  const auto [seconds, rest] = thread.load<timespec>(address);
  // select accepts more than a second of microseconds.
  fail_unless(seconds >= 0 && rest >= 0 && rest < kSecond, EINVAL);
  return std::min(seconds, kSecondsMax) * kSecond + rest * unit;
}

void store_time(const Thread& thread, Word address, Nanos time, Nanos unit) {
  thread.store(address, timespec{time / kSecond, time % kSecond / unit});
}

std::optional<Nanos> load_timeout(const Program& program, const Thread& thread, Word address,
                                  Nanos unit) {
  if (address == 0) return std::nullopt;
  const Nanos duration = load_time(thread, address, unit);
  if (duration >= kSecondsMax * kSecond) return std::nullopt;
  return program.scheduler.now() + (duration > 0 ? duration + kTimerSlack : 0);
}

std::optional<Nanos> load_deadline(const Program& program, const Thread& thread, Word address,
                                   int clock) {
  if (address == 0) return std::nullopt;
  const Nanos time = load_time(thread, address);
  if (time >= kSecondsMax * kSecond) return std::nullopt;
  const Nanos deadline = time - offset_of(program, thread, clock);
  // The clock may be ahead of the scheduler, though by less than the slack.
  return deadline > program.scheduler.last_reading() ? deadline + kTimerSlack
                                                     : program.scheduler.now();
}

Nanos time_left(const Program& program, Nanos deadline) {
  return std::max<Nanos>(deadline - kTimerSlack - program.scheduler.now(), 0);
}

bool is_wall_clock(int clock) { return is_clock_in(kWallClocks, clock); }

// A negative clock has the complement of an id, and three more bits. The id 0 is the caller.
int absolute_clock(const Program& program, const Thread& thread, int clock) {
  if (!is_cpu_clock(clock)) return clock;
  const ThreadId id = clock < -8 ? ~(clock >> 3) : thread.id;
  fail_unless(program.threads.contains(id), EINVAL);
  const bool is_of_thread = clock < 0 ? (clock & kOfThread) != 0 : clock == CLOCK_THREAD_CPUTIME_ID;
  return is_of_thread ? ~id << 3 | kOfThread : ~program.threads.at(id).process << 3;
}

Nanos read_cpu_clock(const Program& program, int clock) {
  const ThreadId id = ~(clock >> 3);
  if (!program.threads.contains(id)) return 0;
  return (clock & kOfThread) != 0 ? program.scheduler.cpu_time(id) : program.cpu_time_of(id);
}

Nanos offset_of(const Program& program, const Thread& thread, int clock) {
  if (is_cpu_clock(clock)) {
    throw refused(name_of_call(thread.call().number) + " with a clock of CPU time",
                  "use CLOCK_MONOTONIC");
  }
  fail_unless(is_clock_in(kWallClocks | kSteadyClocks, clock), EINVAL);
  return is_wall_clock(clock) ? program.wall_offset : kUptimeAtStart;
}

bool handle_time_call(Program& program, Thread& thread, const Call& call) {
  const auto& args = call.args;
  long result = 0;
  switch (call.number) {
    case SYS_nanosleep:
      handle_sleep(program, thread, CLOCK_MONOTONIC, false, args[0], args[1]);
      return true;
    case SYS_clock_nanosleep:
      handle_sleep(program, thread, call.int_arg(0), args[1] & TIMER_ABSTIME, args[2], args[3]);
      return true;
    case SYS_sched_yield: program.scheduler.count_empty_poll(); break;
    case SYS_clock_getres:
      read_clock(program, thread, call.int_arg(0));  // fails for an unknown clock
      store_time(thread, args[1], is_clock_in(kCoarseClocks, call.int_arg(0)) ? kCoarseStep : 1);
      break;
    case SYS_clock_gettime:
      store_time(thread, args[1], read_clock(program, thread, call.int_arg(0)));
      break;
    case SYS_gettimeofday:
      store_time(thread, args[0], read_clock(program, thread, CLOCK_REALTIME), 1000);
      thread.store<struct timezone>(args[1], {});
      break;
    case SYS_time:
      result = read_clock(program, thread, CLOCK_REALTIME) / kSecond;
      thread.store(args[0], result);
      break;
    default: return false;
  }
  thread.answer(result);
  return true;
}

}  // namespace plumbline::supervisor
