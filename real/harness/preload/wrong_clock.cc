// For LD_PRELOAD: the program reads the clocks that its ClockPage describes.

#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>

#include "real/harness/preload/clock_page.h"

namespace {

using plumbline::harness::ClockPage;

constexpr std::int64_t kBillion = 1'000'000'000;

ClockPage* find_page() {
  static std::atomic<ClockPage*> page;
  if (page != nullptr) return page;
  const char* const path = std::getenv(plumbline::harness::kClockPageVariable);
  const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  if (file < 0) return nullptr;
  void* const mapped =
      ::mmap(nullptr, sizeof(ClockPage), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ::close(file);
  if (mapped != MAP_FAILED) page = static_cast<ClockPage*>(mapped);
  return page;
}

// Some servers overwrite their environment later.
[[gnu::constructor]] void find_page_early() { find_page(); }

std::int64_t to_ns(const timespec& time) { return time.tv_sec * kBillion + time.tv_nsec; }
timespec to_timespec(std::int64_t ns) { return {ns / kBillion, ns % kBillion}; }

std::int64_t read_machine(clockid_t clock) {
  timespec time{};
  ::syscall(SYS_clock_gettime, clock, &time);
  return to_ns(time);
}

std::int64_t read_host(bool is_wall) {
  ClockPage* const page = find_page();
  if (page == nullptr) return read_machine(is_wall ? CLOCK_REALTIME : CLOCK_MONOTONIC);
  if (!page->was_read) page->was_read = true;
  for (;;) {
    const std::uint64_t version = page->version;
    const std::int64_t monotonic = read_machine(CLOCK_MONOTONIC);
    const std::int64_t wall = is_wall ? read_machine(CLOCK_REALTIME) : 0;
    const std::int64_t time = is_wall ? wall + page->wall_offset_at(monotonic, wall)
                                      : monotonic + page->drift_at(monotonic);
    if (version % 2 == 0 && version == page->version) return time;
  }
}

// The kernel waits on the machine's clocks. Not every function names its clock, but only the wall
// clock is past a billion seconds.
timespec machine_deadline(const timespec& end) {
  if (end.tv_sec <= 0 || end.tv_sec > 8 * kBillion) return end;  // at once, or never
  const bool is_wall = end.tv_sec > kBillion;
  const std::int64_t left = std::max<std::int64_t>(0, to_ns(end) - read_host(is_wall));
  return to_timespec(read_machine(is_wall ? CLOCK_REALTIME : CLOCK_MONOTONIC) + left);
}

template <class... Arguments>
int call_libc(const char* name, Arguments... arguments) {
  return reinterpret_cast<int (*)(Arguments...)>(::dlsym(RTLD_NEXT, name))(arguments...);
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  const bool is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  if (!is_wall && clock != CLOCK_MONOTONIC && clock != CLOCK_MONOTONIC_COARSE)
    return static_cast<int>(::syscall(SYS_clock_gettime, clock, time));
  *time = to_timespec(read_host(is_wall));
  return 0;
}

int gettimeofday(timeval* time, void* zone) noexcept {
  if (zone != nullptr) ::syscall(SYS_gettimeofday, nullptr, zone);
  const timespec now = to_timespec(read_host(true));
  *time = {now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

time_t time(time_t* copy) noexcept {
  const time_t now = read_host(true) / kBillion;
  if (copy != nullptr) *copy = now;
  return now;
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* end) {
  const timespec moved = machine_deadline(*end);
  return call_libc("pthread_cond_timedwait", condition, mutex, &moved);
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* end) {
  const timespec moved = machine_deadline(*end);
  return call_libc("pthread_cond_clockwait", condition, mutex, clock, &moved);
}

int sem_clockwait(sem_t* semaphore, clockid_t clock, const timespec* end) {
  const timespec moved = machine_deadline(*end);
  return call_libc("sem_clockwait", semaphore, clock, &moved);
}

int sem_timedwait(sem_t* semaphore, const timespec* end) {
  return sem_clockwait(semaphore, CLOCK_REALTIME, end);
}

int clock_nanosleep(clockid_t clock, int flags, const timespec* time, timespec* left) {
  const timespec moved = (flags & TIMER_ABSTIME) != 0 ? machine_deadline(*time) : *time;
  return call_libc("clock_nanosleep", clock, flags, &moved, left);
}

int timerfd_settime(int timer, int flags, const itimerspec* times, itimerspec* former) noexcept {
  itimerspec moved = *times;
  if ((flags & TFD_TIMER_ABSTIME) != 0) moved.it_value = machine_deadline(moved.it_value);
  return static_cast<int>(::syscall(SYS_timerfd_settime, timer, flags, &moved, former));
}

}  // extern "C"
