// For LD_PRELOAD: the program reads the clocks that its ClockPage describes.

#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <mqueue.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <threads.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <cstdarg>
#include <cstdlib>
#include <ctime>
#include <type_traits>

#include "scenarios/processes/preload/clock_page.h"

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

// This library replaces syscall(), and must not look up that of libc (README.md).
long call_kernel(long number, const std::array<long, 6>& words) {
#if defined(__x86_64__)
  register long r10 asm("r10") = words[3];
  register long r8 asm("r8") = words[4];
  register long r9 asm("r9") = words[5];
  asm volatile("syscall"
               : "+a"(number)
               : "D"(words[0]), "S"(words[1]), "d"(words[2]), "r"(r10), "r"(r8), "r"(r9)
               : "rcx", "r11", "memory");
  if (number >= 0 || number < -4095) return number;
  errno = static_cast<int>(-number);
  return -1;
#else
  return ::syscall(number, words[0], words[1], words[2], words[3], words[4], words[5]);
#endif
}

long word_of(const void* pointer) { return reinterpret_cast<long>(pointer); }

std::int64_t read_machine(clockid_t clock) {
  timespec time{};
  call_kernel(SYS_clock_gettime, {clock, word_of(&time)});
  return to_ns(time);
}

bool is_wall(clockid_t clock) {
  return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI ||
         clock == CLOCK_REALTIME_ALARM;
}

bool is_steady(clockid_t clock) {
  return clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE ||
         clock == CLOCK_MONOTONIC_RAW || clock == CLOCK_BOOTTIME || clock == CLOCK_BOOTTIME_ALARM;
}

std::int64_t read_host(clockid_t clock) {
  ClockPage* const page = find_page();
  if (page == nullptr) return read_machine(clock);
  const pid_t process = ::getpid();
  if (page->place_of(process) != process) page->place_of(process) = process;
  if (!page->was_read) page->was_read = true;
  for (;;) {
    const std::uint64_t version = page->version;
    const std::int64_t monotonic = read_machine(CLOCK_MONOTONIC);
    // All steady clocks show the same time, because a sum of two readings could go back.
    std::int64_t time = monotonic + page->drift_at(monotonic);
    if (is_wall(clock)) {
      const std::int64_t wall = read_machine(clock == CLOCK_TAI ? clock : CLOCK_REALTIME);
      time = wall + page->wall_offset_at(monotonic, wall);
    }
    if (version % 2 == 0 && version == page->version) return time;
  }
}

// The kernel waits on the machine's clocks. Not every function names its clock, but only the wall
// clock is past a billion seconds.
class Deadline {
 public:
  explicit Deadline(const timespec* end, bool is_absolute = true) : given_(end) {
    // It may also mean at once, or never.
    if (end == nullptr || !is_absolute || end->tv_sec <= 0 || end->tv_sec > 8 * kBillion) return;
    const clockid_t clock = end->tv_sec > kBillion ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    const std::int64_t left = std::max<std::int64_t>(0, to_ns(*end) - read_host(clock));
    moved_ = to_timespec(read_machine(clock) + left);
  }
  const timespec* get() const { return moved_.tv_sec == 0 ? given_ : &moved_; }

 private:
  const timespec* given_;
  timespec moved_{};
};

template <class Returned = int, class... Arguments>
Returned call_libc(const char* name, Arguments... arguments) {
  return reinterpret_cast<Returned (*)(Arguments...)>(::dlsym(RTLD_NEXT, name))(arguments...);
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (!is_wall(clock) && !is_steady(clock))
    return static_cast<int>(call_kernel(SYS_clock_gettime, {clock, word_of(time)}));
  *time = to_timespec(read_host(clock));
  return 0;
}

int timespec_get(timespec* time, int base) noexcept {
  if (base != TIME_UTC) return call_libc(__func__, time, base);
  *time = to_timespec(read_host(CLOCK_REALTIME));
  return base;
}

using Zone = std::conditional_t<__GLIBC_PREREQ(2, 31), void, struct timezone>;
int gettimeofday(timeval* time, Zone* zone) noexcept {
  if (zone != nullptr) call_kernel(SYS_gettimeofday, {0, word_of(zone)});
  const timespec now = to_timespec(read_host(CLOCK_REALTIME));
  *time = {now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

time_t time(time_t* copy) noexcept {
  const time_t now = read_host(CLOCK_REALTIME) / kBillion;
  if (copy != nullptr) *copy = now;
  return now;
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* end) {
  return call_libc(__func__, condition, mutex, Deadline(end).get());
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* end) {
  return call_libc(__func__, condition, mutex, clock, Deadline(end).get());
}

int pthread_mutex_timedlock(pthread_mutex_t* mutex, const timespec* end) noexcept {
  return call_libc(__func__, mutex, Deadline(end).get());
}

int pthread_mutex_clocklock(pthread_mutex_t* mutex, clockid_t clock, const timespec* end) noexcept {
  return call_libc(__func__, mutex, clock, Deadline(end).get());
}

int pthread_rwlock_timedrdlock(pthread_rwlock_t* lock, const timespec* end) noexcept {
  return call_libc(__func__, lock, Deadline(end).get());
}

int pthread_rwlock_timedwrlock(pthread_rwlock_t* lock, const timespec* end) noexcept {
  return call_libc(__func__, lock, Deadline(end).get());
}

int pthread_rwlock_clockrdlock(pthread_rwlock_t* lock, clockid_t clock,
                               const timespec* end) noexcept {
  return call_libc(__func__, lock, clock, Deadline(end).get());
}

int pthread_rwlock_clockwrlock(pthread_rwlock_t* lock, clockid_t clock,
                               const timespec* end) noexcept {
  return call_libc(__func__, lock, clock, Deadline(end).get());
}

int pthread_timedjoin_np(pthread_t thread, void** result, const timespec* end) {
  return call_libc(__func__, thread, result, Deadline(end).get());
}

int pthread_clockjoin_np(pthread_t thread, void** result, clockid_t clock, const timespec* end) {
  return call_libc(__func__, thread, result, clock, Deadline(end).get());
}

int sem_timedwait(sem_t* semaphore, const timespec* end) {
  return call_libc(__func__, semaphore, Deadline(end).get());
}

int sem_clockwait(sem_t* semaphore, clockid_t clock, const timespec* end) {
  return call_libc(__func__, semaphore, clock, Deadline(end).get());
}

int cnd_timedwait(cnd_t* condition, mtx_t* mutex, const timespec* end) {
  return call_libc(__func__, condition, mutex, Deadline(end).get());
}

int mtx_timedlock(mtx_t* mutex, const timespec* end) {
  return call_libc(__func__, mutex, Deadline(end).get());
}

int mq_timedsend(mqd_t queue, const char* bytes, size_t size, unsigned priority,
                 const timespec* end) {
  return call_libc(__func__, queue, bytes, size, priority, Deadline(end).get());
}

ssize_t mq_timedreceive(mqd_t queue, char* bytes, size_t size, unsigned* priority,
                        const timespec* end) {
  return call_libc<ssize_t>(__func__, queue, bytes, size, priority, Deadline(end).get());
}

int clock_nanosleep(clockid_t clock, int flags, const timespec* time, timespec* left) {
  return call_libc(__func__, clock, flags, Deadline(time, (flags & TIMER_ABSTIME) != 0).get(),
                   left);
}

int timer_settime(timer_t timer, int flags, const itimerspec* times, itimerspec* former) noexcept {
  const itimerspec moved{times->it_interval,
                         *Deadline(&times->it_value, (flags & TIMER_ABSTIME) != 0).get()};
  return call_libc(__func__, timer, flags, &moved, former);
}

int timerfd_settime(int timer, int flags, const itimerspec* times, itimerspec* former) noexcept {
  const itimerspec moved{times->it_interval,
                         *Deadline(&times->it_value, (flags & TFD_TIMER_ABSTIME) != 0).get()};
  return static_cast<int>(
      call_kernel(SYS_timerfd_settime, {timer, flags, word_of(&moved), word_of(former)}));
}

#if defined(__x86_64__)
// The libraries of C++ and Rust wait for a futex in this way.
long syscall(long number, ...) noexcept {
  std::array<long, 6> words{};
  va_list list;
  va_start(list, number);
  for (long& word : words) word = va_arg(list, long);
  va_end(list);
  const bool has_deadline =
      number == SYS_futex && (static_cast<int>(words[1]) & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET;
  const Deadline end(std::bit_cast<const timespec*>(words[3]), has_deadline);
  words[3] = word_of(end.get());
  return call_kernel(number, words);
}
#endif

}  // extern "C"
