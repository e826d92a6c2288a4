#include <poll.h>
#include <sys/auxv.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <cstdint>
#include <utility>

#include "tests/sim/linux/supervisor/conformance/case.h"

namespace {

timer_t start_timer(sigevent event, const itimerspec& times, int flags = 0) {
  timer_t timer{};
  event.sigev_value.sival_int = 42;
  timer_create(CLOCK_REALTIME, &event, &timer);
  timer_settime(timer, flags, &times, nullptr);
  return timer;
}

void set_timerfd(const itimerspec& times, int flags = 0) {
  timerfd_settime(ends[0], flags, &times, nullptr);
}

long read_timerfd(int timer) {
  std::int64_t count = 0;
  return read(timer, &count, sizeof count) < 0 ? -1 : count;
}

}  // namespace

CASE(clocks_agree_with_and_without_a_system_call) {
  SHOW(getauxval(AT_SYSINFO_EHDR) != 0);
  for (clockid_t clock = CLOCK_REALTIME; clock <= CLOCK_BOOTTIME; ++clock) {
    const long before = now(clock);
    timespec time{};
    syscall(SYS_clock_gettime, clock, &time);
    const long between = time.tv_sec * 1000 * kMs + time.tv_nsec;
    SHOW(before <= between && between <= now(clock));
  }
}

CASE(wall_clocks_agree) {
  time_t stored = 0;
  const time_t seconds = time(&stored);
  const long before = now(CLOCK_REALTIME) / 1000;
  timeval time{};
  SHOW(gettimeofday(&time, nullptr));
  const long between = time.tv_sec * kMs + time.tv_usec;
  SHOW(before <= between && between <= now(CLOCK_REALTIME) / 1000);
  SHOW(seconds == stored && (time.tv_sec - seconds) / 1000 == 0);
}

CASE(wrong_clocks_and_times) {
  timespec time{0, 1000 * kMs};
  SHOW(clock_gettime(99, &time));
  SHOW(syscall(SYS_getitimer, 99, bytes));
  SHOW(clock_getres(99, nullptr));
  SHOW(nanosleep(&time, nullptr));
  SHOW(nanosleep(nullptr, nullptr));
  time = {-1, 0};
  SHOW(ppoll(nullptr, 0, &time, nullptr));
}

CASE(sleep_takes_no_cpu_time) {
  const long before = now(CLOCK_PROCESS_CPUTIME_ID);
  usleep(300'000);
  SHOW(now(CLOCK_PROCESS_CPUTIME_ID) - before < 300 * kMs);
}

CASE(loop_takes_cpu_time) {
  join(in_thread([] {
    clockid_t own = 0;
    pthread_getcpuclockid(pthread_self(), &own);
    while (now(own) < 5 * kMs) continue;
  }));
  SHOW(now(CLOCK_PROCESS_CPUTIME_ID) >= 5 * kMs);
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  SHOW(used.ru_utime.tv_usec + used.ru_stime.tv_usec > 0);
}

CASE(work_is_doubled_until_it_takes_time) {
  for (long rounds = 1, taken = 0; taken <= 1000; rounds *= 2) {
    const long start = now();
    for (long i = 0; i < rounds; ++i) handled = 1;
    taken = now() - start;
  }
  SHOW(handled);
}

CASE(sleep_until_a_time) {
  const long start = now();
  const timespec end = soon(CLOCK_MONOTONIC);
  for (int i = 0; i < 2; ++i) SHOW(clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, nullptr));
  SHOW(now() - start >= 5 * kMs);
}

CASE(interrupted_sleep_has_a_remainder) {
  pester(SA_RESTART);
  timespec left{};
  SHOW(nanosleep(&kLong, &left));
  SHOW(left.tv_sec / 600);
}

CASE(alarm_returns_the_previous_one) {
  SHOW(alarm(1000));
  SHOW(status_of(in_child([] { SHOW(alarm(0)); })));
  SHOW(alarm(0) / 600);
  SHOW(alarm(0));
}

CASE(alarm_survives_exec) {
  SHOW(status_of(in_child([] {
    ualarm(100'000, 0);
    execlp("sleep", "sleep", "100", nullptr);
  })));
}

CASE(interval_timer) {
  handle(SIGALRM);
  itimerval times{{0, 2000}, {0, 2000}};
  setitimer(ITIMER_REAL, &times, nullptr);
  while (handled < 3) pause();
  SHOW(last_signal.si_code);
  times = {};
  SHOW(getitimer(ITIMER_REAL, &times) + times.it_interval.tv_usec);
}

CASE(timer_signal_has_its_value) {
  handle(SIGUSR1);
  start_timer({.sigev_signo = SIGUSR1}, {{}, soon(CLOCK_REALTIME)}, TIMER_ABSTIME);
  while (handled == 0) nap();
  SHOW(last_signal.si_value.sival_int);
  SHOW(last_signal.si_code);
}

CASE(timer_counts_overruns) {
  const sigset_t set = block(SIGRTMIN);
  timer_t timer = start_timer({.sigev_signo = SIGRTMIN}, {{0, kMs}, {0, kMs}});
  usleep(20'000);
  sigwaitinfo(&set, &last_signal);
  SHOW(last_signal.si_overrun > 10);
  SHOW(timer_getoverrun(timer) == last_signal.si_overrun);
}

CASE(timer_starts_a_thread) {
  sigevent event{.sigev_notify = SIGEV_THREAD};
  event.sigev_notify_function = [](sigval value) { handled = value.sival_int; };
  start_timer(event, {{}, kShort});
  while (handled == 0) nap();
  SHOW(handled);
}

CASE(timer_reports_its_setting) {
  timer_t timer = start_timer({.sigev_notify = SIGEV_NONE}, {kShort, kLong});
  itimerspec times{};
  SHOW(timer_gettime(timer, &times) + times.it_value.tv_sec / 600);
  const itimerspec off{};
  SHOW(timer_settime(timer, 0, &off, &times) + times.it_interval.tv_nsec);
  SHOW(timer_delete(timer));
  SHOW(timer_delete(timer));
}

CASE(timerfd_counts_expirations) {
  ends[0] = timerfd_create(CLOCK_MONOTONIC, 0);
  set_timerfd({{}, soon(CLOCK_MONOTONIC)}, TFD_TIMER_ABSTIME);
  SHOW(read_timerfd(dup(ends[0])));
  set_timerfd({{0, kMs}, {0, kMs}});
  nap();
  SHOW(read(ends[0], bytes, 4));
  SHOW(read_timerfd(ends[0]) >= 4);
}

CASE(timerfd_forgets_when_it_is_set_again) {
  ends[0] = timerfd_create(CLOCK_REALTIME, TFD_NONBLOCK);
  set_timerfd({{}, {0, 1}}, TFD_TIMER_ABSTIME);
  pollfd one{ends[0], POLLIN, 0};
  SHOW(poll(&one, 1, -1));
  set_timerfd({{}, kLong});
  SHOW(poll(&one, 1, 0));
  SHOW(read_timerfd(ends[0]));
  itimerspec times{};
  SHOW(timerfd_gettime(ends[0], &times) + times.it_value.tv_sec / 600);
  SHOW(timerfd_gettime(STDIN_FILENO, &times));
}

CASE(closed_timerfds_leave_nothing) {
  for (int i = 0; i < 1100; ++i) {
    ends[0] = timerfd_create(CLOCK_MONOTONIC, 0);
    set_timerfd({kShort, kShort});
    close(ends[0]);
  }
  usleep(20'000);
  SHOW(ends[0]);
}

// PHP limits each request with such a timer.
CASE(alarm_of_cpu_time) {
  for (const auto [which, signal] :
       {std::pair{ITIMER_PROF, SIGPROF}, {ITIMER_VIRTUAL, SIGVTALRM}}) {
    handled = 0;
    handle(signal);
    itimerval times{{}, {0, 40'000}};
    alarm(1000);
    SHOW(setitimer(which, &times, nullptr));
    SHOW(usleep(100'000));
    SHOW(getitimer(which, &times) == 0 && times.it_value.tv_usec > 0);
    SHOW(handled);
    while (handled == 0) now();
    SHOW(last_signal.si_signo);
    SHOW(last_signal.si_code);
    SHOW(alarm(0) > 0);
  }
}

// The watchdog of HAProxy has one for each thread.
CASE(timer_of_cpu_time) {
  handle(SIGALRM);
  timer_t timer{};
  SHOW(timer_create(CLOCK_THREAD_CPUTIME_ID, nullptr, &timer));
  const long start = now(CLOCK_THREAD_CPUTIME_ID);
  const itimerspec times{{}, {0, 30 * kMs}};
  SHOW(timer_settime(timer, 0, &times, nullptr));
  join(in_thread([] {
    while (now(CLOCK_THREAD_CPUTIME_ID) < 60 * kMs) continue;
  }));
  SHOW(handled);
  while (handled == 0) now();
  SHOW(now(CLOCK_THREAD_CPUTIME_ID) - start >= 30 * kMs);
  SHOW(last_signal.si_code);
}

REFUSED(sleep_for_cpu_time, "clock_nanosleep with a clock of CPU time") {
  const timespec past{};
  SHOW(clock_nanosleep(CLOCK_PROCESS_CPUTIME_ID, TIMER_ABSTIME, &past, nullptr));
}
