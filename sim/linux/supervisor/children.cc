#include "sim/linux/supervisor/children.h"

#include <fmt/format.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <fstream>
#include <string>
#include <utility>

#include "nodes/base/assert.h"
#include "sim/linux/protocol/lines.h"
#include "sim/linux/supervisor/own_traps.h"

namespace plumbline::supervisor {
namespace {

constexpr std::chrono::microseconds kTickPeriod(1'000);
constexpr std::chrono::microseconds kCheckPeriod(100'000);

volatile std::sig_atomic_t has_ticked = 0;

void set_next_tick(std::chrono::microseconds delay) {
  const itimerval timer{{0, kTickPeriod.count()}, {0, delay.count()}};
  ::setitimer(ITIMER_REAL, &timer, nullptr);
}

// The timer interrupts only waitpid, because other calls of the supervisor might end early. While
// its signal is blocked and pending, the timer rests.
void mask_ticks(int how) {
  sigset_t signals{};
  ::sigaddset(&signals, SIGALRM);
  ::sigprocmask(how, &signals, nullptr);
}

std::chrono::nanoseconds read_real_clock(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

void pin_to_core(pid_t thread, int core) {
  cpu_set_t cores{};
  CPU_SET(core, &cores);
  ::sched_setaffinity(thread, sizeof cores, &cores);
}

}  // namespace

std::chrono::nanoseconds cpu_time_of(pid_t process) {
  clockid_t clock = 0;
  if (::clock_getcpuclockid(process, &clock) != 0) return {};
  return read_real_clock(clock);
}

std::string name_of_thread(pid_t thread) {
  std::string name;
  std::getline(std::ifstream(fmt::format("/proc/{}/comm", thread)), name);
  return name;
}

Children::Children(std::chrono::milliseconds hang_after, unsigned steps_on_one_core)
    : hang_after_(hang_after), steps_on_one_core_(steps_on_one_core) {
  ::sched_getaffinity(0, sizeof allowed_cores_, &allowed_cores_);
  begin_anew();
}

void Children::begin_anew() {
  processes_.clear();
  early_.clear();
  std::signal(SIGCHLD, SIG_DFL);
  struct sigaction action{};  // without SA_RESTART, so that it interrupts waitpid
  action.sa_handler = [](int) { has_ticked = 1; };
  ::sigaction(SIGALRM, &action, nullptr);
  mask_ticks(SIG_SETMASK);
  set_next_tick(kTickPeriod);
  set_own_traps(true);
}

Children::~Children() {
  set_own_traps(false);
  const itimerval off{};
  ::setitimer(ITIMER_REAL, &off, nullptr);
  for (const pid_t process : processes_) ::kill(process, SIGKILL);
  // A child that was being born is known only by its first stop.
  for (const auto& [thread, status] : early_) {
    if (WIFSTOPPED(status)) ::kill(thread, SIGKILL);
  }
  int status = 0;
  for (pid_t thread = 0; (thread = ::waitpid(-1, &status, __WALL)) > 0;) {
    if (WIFSTOPPED(status)) ::kill(thread, SIGKILL);
  }
}

void Children::begin_step() {
  cpu_time_before_.reset();
  if (steps_ != 0) return;
  core_ = ::sched_getcpu();
  pin_to_core(0, core_);
}

void Children::end_step() {
  if (++steps_ >= steps_on_one_core_) leave_core();
}

void Children::leave_core() {
  steps_ = 0;
  ::sched_setaffinity(0, sizeof allowed_cores_, &allowed_cores_);
}

void Children::move_to_own_core(pid_t thread, int& core) const {
  if (core != core_) pin_to_core(thread, core = core_);
}

int Children::kill(pid_t process) {
  if (processes_.erase(process) != 0) ::kill(process, SIGKILL);
  for (;;) {
    if (const std::optional<int> status = wait_for_tick(-1, process)) return *status;
  }
}

int Children::wait(pid_t thread) { return *wait(thread, std::nullopt); }

std::optional<int> Children::wait(pid_t thread, const std::optional<Patience>& patience) {
  // The end of a process is reported only after those of all its threads, so the wait for a first
  // thread takes any status. That makes the kernel look at every thread of the run.
  const pid_t wanted = processes_.contains(thread) ? -1 : thread;
  std::optional<std::chrono::nanoseconds>
      before;  // most waits end before a tick, and read no clock
  for (bool is_tick_late = false;;) {
    const std::optional<int> status = wait_for_tick(wanted, thread);
    if (status && is_tick_late) set_next_tick(kTickPeriod);
    if (status) return status;
    if (!patience) continue;
    const std::chrono::nanoseconds used = cpu_time_of(patience->process);
    if (!before) before = used;
    const auto left =
        std::chrono::ceil<std::chrono::microseconds>(*before + patience->cpu_time - used);
    if (left.count() <= 0) return std::nullopt;
    is_tick_late = left > kTickPeriod;  // each tick takes the core from the thread
    if (is_tick_late) set_next_tick(std::min(left, kCheckPeriod));
  }
}

std::optional<int> Children::wait_for_tick(pid_t wanted, pid_t thread) {
  while (!early_.contains(thread)) {
    int status = 0;
    mask_ticks(SIG_UNBLOCK);
    const pid_t found = has_ticked != 0 ? -1 : ::waitpid(wanted, &status, __WALL);
    PLUMB_ASSERT(found > 0 || has_ticked != 0 || errno == EINTR);
    mask_ticks(SIG_BLOCK);
    if (found < 0) {
      has_ticked = 0;
      check_cpu_time(thread);
      return std::nullopt;
    }
    early_[found] = status;
    if (WIFSTOPPED(status) || processes_.erase(found) == 0) continue;
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) throw killed_from_outside(SIGKILL);
  }
  return early_.extract(thread).mapped();
}

int Children::wait_for_birth(pid_t thread) {
  // The kernel may have reused the number of a thread whose end no caller has waited for.
  if (early_.contains(thread) && !WIFSTOPPED(early_.at(thread))) forget(thread);
  return wait(thread);
}

void Children::do_aside(const std::function<void()>& work) {
  const std::chrono::nanoseconds before = cpu_time_of(0);
  work();
  if (cpu_time_before_) *cpu_time_before_ += cpu_time_of(0) - before;
}

void Children::check_cpu_time(pid_t thread) {
  const std::chrono::nanoseconds now = read_real_clock(CLOCK_MONOTONIC_COARSE);  // without rdtsc
  if (now < next_check_) return;
  next_check_ = now + kCheckPeriod;
  std::chrono::nanoseconds used = cpu_time_of(0);
  for (const pid_t process : processes_) used += cpu_time_of(process);
  if (!cpu_time_before_) cpu_time_before_ = used;
  if (used - *cpu_time_before_ < hang_after_) return;
  throw Stopped{
      "hang", fmt::format("the program used {} ms of CPU time without waiting, last in its thread "
                          "\"{}\"; look for an endless loop. Only one thread runs at a time, so a "
                          "loop that waits for another thread and counts its rounds must sleep, "
                          "yield or block",
                          hang_after_.count(), name_of_thread(thread))};
}

}  // namespace plumbline::supervisor
