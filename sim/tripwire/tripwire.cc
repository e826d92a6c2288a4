// This file defines functions of libc. Their declarations carry attributes that vary between
// versions, so that each is declared here as libc does and forwards to the next definition of its
// name.
#ifndef PLUMBLINE_SANITIZED

#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#undef _FORTIFY_SOURCE

#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <malloc.h>
#include <pthread.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

#include <optional>
#include <string>
#include <type_traits>

#include "sim/simulated_code.h"
#include "sim/stack/stack.h"
#include "sim/tripwire/allocators.h"
#include "sim/tripwire/served.h"
#include "sim/vitals.h"

namespace served = plumbline::sim::served;

namespace {

constexpr int kFramesMax = 64;
constexpr std::size_t kPrinterStackBytes = 4 << 20;

void print(const char* text) {
  const ssize_t ignored = ::write(STDERR_FILENO, text, ::strlen(text));
  static_cast<void>(ignored);
}

// frames_at() needs more stack than a fiber has to spare, so it runs on one of its own. A thread
// could wait for ever for a lock of the dynamic linker that the caller holds.
void print_stack() {
  static std::vector<std::uintptr_t> calls;
  void* returns[kFramesMax];
  for (void* address : std::span(returns, ::backtrace(returns, kFramesMax))) {
    calls.push_back(reinterpret_cast<std::uintptr_t>(address) - 1);
  }
  void (*const print_calls)() = [] {
    for (const plumbline::sim::Frame& frame : plumbline::sim::frames_at(calls)) {
      if (!frame.is_library) print(("  " + frame.text() + "\n").c_str());
    }
  };
  std::vector<char> stack(kPrinterStackBytes);
  ucontext_t caller{};
  ucontext_t printer{};
  ::getcontext(&printer);
  printer.uc_link = &caller;
  printer.uc_stack = {.ss_sp = stack.data(), .ss_size = stack.size()};
  ::makecontext(&printer, print_calls, 0);
  ::swapcontext(&caller, &printer);
}

[[noreturn]] void tripped(const char* function, const char* advice) {
  const plumbline::sim::OutsideScope outside;
  print("nondeterminism: ");
  print(function);
  print(" called from simulated code\n");
  print(plumbline::sim::running_context().c_str());
  print("\n");
  print(advice);
  // A parent that watches this process reports the stack itself.
  if (plumbline::sim::vitals == nullptr) print_stack();
  ::abort();
}

// An allocator runs within the node, but its calls are its own. They go to libc, and get nothing
// from the seed, so the trace is the same with each allocator.
class CallerScope {
 public:
  explicit CallerScope(const void* return_address) {
    if (plumbline::sim::in_simulated_code() && plumbline::sim::is_in_allocator(return_address))
      outside_.emplace();
  }

 private:
  std::optional<plumbline::sim::OutsideScope> outside_;
};

// An allocator may also call through another library, as std::chrono does.
void check(const char* function, const char* advice = "") {
  if (plumbline::sim::in_simulated_code() && !plumbline::sim::has_allocator_on_stack()) [[unlikely]]
    tripped(function, advice);
}

template <class Function>
Function* next_of(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

void check_unserved(const char* function) {
  check(function, "with System::serve_libc, the simulator answers this call\n");
}

}  // namespace

// Defines NAME as libc declares it, checked and forwarded.
#define PLUMB_TRIPWIRE(RESULT, NAME, PARAMETERS, ARGUMENTS, ATTRIBUTES) \
  extern "C" RESULT NAME PARAMETERS ATTRIBUTES {                        \
    const CallerScope caller(__builtin_return_address(0));              \
    check(#NAME);                                                       \
    static auto* const next = next_of<RESULT PARAMETERS>(#NAME);        \
    return next ARGUMENTS;                                              \
  }

// The same, but calls on a simulated worker get ANSWER.
#define PLUMB_TRIPWIRE_ANSWERED(RESULT, NAME, PARAMETERS, ARGUMENTS, ATTRIBUTES, ANSWER) \
  extern "C" RESULT NAME PARAMETERS ATTRIBUTES {                                         \
    const CallerScope caller(__builtin_return_address(0));                               \
    if (plumbline::sim::on_simulated_worker()) return ANSWER;                            \
    check(#NAME);                                                                        \
    static auto* const next = next_of<RESULT PARAMETERS>(#NAME);                         \
    return next ARGUMENTS;                                                               \
  }

// The same, but a node for which libc is served gets ANSWER.
#define PLUMB_TRIPWIRE_SERVED(RESULT, NAME, PARAMETERS, ARGUMENTS, ATTRIBUTES, ANSWER) \
  extern "C" RESULT NAME PARAMETERS ATTRIBUTES {                                       \
    const CallerScope caller(__builtin_return_address(0));                             \
    if (plumbline::sim::serves_libc()) return ANSWER;                                  \
    check_unserved(#NAME);                                                             \
    static auto* const next = next_of<RESULT PARAMETERS>(#NAME);                       \
    return next ARGUMENTS;                                                             \
  }

// Served, and otherwise forwarded without a check: libraries call some of these for names that
// change nothing in a run. Weak, because a program may bring its own definition.
#define PLUMB_SERVED(RESULT, NAME, PARAMETERS, ARGUMENTS, ANSWER)    \
  extern "C" __attribute__((weak)) RESULT NAME PARAMETERS noexcept { \
    const CallerScope caller(__builtin_return_address(0));           \
    if (plumbline::sim::serves_libc()) return ANSWER;                \
    static auto* const next = next_of<RESULT PARAMETERS>(#NAME);     \
    return next ARGUMENTS;                                           \
  }

// Checked, and then answered by CALL: some versions of glibc have no symbol NAME.
#define PLUMB_TRIPWIRE_CALLING(RESULT, NAME, PARAMETERS, CALL) \
  RESULT checked_##NAME PARAMETERS __asm__(#NAME);             \
  RESULT checked_##NAME PARAMETERS {                           \
    const CallerScope caller(__builtin_return_address(0));     \
    check(#NAME);                                              \
    return static_cast<RESULT>(CALL);                          \
  }

// Code that was compiled for a glibc before 2.33 calls OLD_NAME.
#define PLUMB_TRIPWIRE_STAT(NAME, OLD_NAME, FLAGS)                               \
  PLUMB_TRIPWIRE_CALLING(int, NAME, (const char* path, struct stat* result),     \
                         ::fstatat(AT_FDCWD, path, result, FLAGS))               \
  int old_##NAME(int, const char* path, struct stat* result) __asm__(#OLD_NAME); \
  int old_##NAME(int, const char* path, struct stat* result) {                   \
    return checked_##NAME(path, result);                                         \
  }

// Clocks and waiting.
extern "C" int clock_gettime(clockid_t id, timespec* time) noexcept {
  const CallerScope caller(__builtin_return_address(0));
  if (served::has_clock()) return *time = served::read_clock(id), 0;
  check_unserved("clock_gettime");
  static auto* const next = next_of<int(clockid_t, timespec*)>("clock_gettime");
  return next(id, time);
}
extern "C" time_t time(time_t* result) noexcept {
  const CallerScope caller(__builtin_return_address(0));
  if (served::has_clock()) return served::unix_time(result);
  check_unserved("time");
  static auto* const next = next_of<time_t(time_t*)>("time");
  return next(result);
}
using Zone = std::conditional_t<__GLIBC_PREREQ(2, 31), void, struct timezone>;
PLUMB_TRIPWIRE_SERVED(int, gettimeofday, (timeval * time, Zone* zone), (time, zone), noexcept,
                      (*time = served::time_of_day(), 0))
PLUMB_TRIPWIRE_SERVED(clock_t, clock, (), (), noexcept, served::clock_ticks())
PLUMB_TRIPWIRE_SERVED(tm*, localtime, (const time_t* time), (time), noexcept, ::gmtime(time))
PLUMB_TRIPWIRE_SERVED(tm*, localtime_r, (const time_t* time, tm* result), (time, result), noexcept,
                      ::gmtime_r(time, result))
PLUMB_SERVED(int, timespec_get, (timespec * time, int base), (time, base),
             (*time = served::read_clock(CLOCK_REALTIME), base))
PLUMB_TRIPWIRE(int, nanosleep, (const timespec* time, timespec* left), (time, left), )
PLUMB_TRIPWIRE(int, clock_nanosleep,
               (clockid_t id, int flags, const timespec* time, timespec* left),
               (id, flags, time, left), )
PLUMB_TRIPWIRE(int, usleep, (useconds_t time), (time), )
PLUMB_TRIPWIRE(unsigned, sleep, (unsigned time), (time), )

// Random numbers that no seed reaches.
PLUMB_TRIPWIRE_SERVED(ssize_t, getrandom, (void* into, size_t size, unsigned flags),
                      (into, size, flags), , (served::fill(into, size), static_cast<ssize_t>(size)))
PLUMB_TRIPWIRE_SERVED(int, getentropy, (void* into, size_t size), (into, size), ,
                      (served::fill(into, size), 0))
PLUMB_TRIPWIRE_SERVED(int, rand, (), (), noexcept, served::bits31())
PLUMB_TRIPWIRE_SERVED(long, random, (), (), noexcept, served::bits31())
PLUMB_TRIPWIRE_SERVED(void, srand, (unsigned seed), (seed), noexcept, void())
PLUMB_TRIPWIRE_SERVED(double, drand48, (), (), noexcept, served::bits32() * 0x1p-32)
PLUMB_SERVED(long, lrand48, (), (), served::bits31())
PLUMB_SERVED(long, mrand48, (), (), static_cast<int32_t>(served::bits32()))
PLUMB_SERVED(uint32_t, arc4random, (), (), served::bits32())
PLUMB_SERVED(uint32_t, arc4random_uniform, (uint32_t bound), (bound), served::below(bound))
PLUMB_SERVED(void, arc4random_buf, (void* into, size_t size), (into, size),
             served::fill(into, size))

// std::random_device of libstdc++ prefers an instruction of the processor to libc.
#define PLUMB_DEVICE_DRAW "_ZNSt13random_device9_M_getvalEv"
__attribute__((weak)) unsigned draw_from_device(void* device) __asm__(PLUMB_DEVICE_DRAW);
unsigned draw_from_device(void* device) {
  if (plumbline::sim::serves_libc()) return served::bits32();
  static auto* const next = next_of<unsigned(void*)>(PLUMB_DEVICE_DRAW);
  return next(device);
}

// Threads and who one is.
PLUMB_TRIPWIRE(int, pthread_create,
               (pthread_t * thread, const pthread_attr_t* attributes, void* (*body)(void*),
                void* argument),
               (thread, attributes, body, argument), noexcept)
PLUMB_TRIPWIRE(pthread_t, pthread_self, (), (), noexcept)
PLUMB_TRIPWIRE(int, sched_yield, (), (), noexcept)
PLUMB_TRIPWIRE(int, sched_getcpu, (), (), noexcept)
PLUMB_TRIPWIRE_ANSWERED(int, get_nprocs, (), (), noexcept, 1)
PLUMB_TRIPWIRE(pid_t, getpid, (), (), noexcept)
PLUMB_TRIPWIRE(pid_t, getppid, (), (), noexcept)
PLUMB_TRIPWIRE_CALLING(pid_t, gettid, (), ::syscall(SYS_gettid))
PLUMB_TRIPWIRE(pid_t, fork, (), (), noexcept)
PLUMB_TRIPWIRE(int, gethostname, (char* name, size_t size), (name, size), noexcept)

// These run no handlers, so without this the report of the run would have no stack.
extern "C" void _exit(int status) {
  const plumbline::sim::Vitals* const vitals = plumbline::sim::vitals;
  if (vitals != nullptr && vitals->timed > 0 && vitals->on_exit != nullptr) vitals->on_exit(status);
  for (;;) ::syscall(SYS_exit_group, status);
}
extern "C" void _Exit(int status) noexcept { _exit(status); }

// The real network.
PLUMB_TRIPWIRE(int, socket, (int domain, int type, int protocol), (domain, type, protocol),
               noexcept)
PLUMB_TRIPWIRE(int, connect, (int fd, const sockaddr* address, socklen_t size),
               (fd, address, size), )
PLUMB_TRIPWIRE(int, bind, (int fd, const sockaddr* address, socklen_t size), (fd, address, size),
               noexcept)

// The real disk.
PLUMB_TRIPWIRE(FILE*, fopen, (const char* path, const char* mode), (path, mode), )
PLUMB_TRIPWIRE(FILE*, fopen64, (const char* path, const char* mode), (path, mode), )
PLUMB_TRIPWIRE(int, access, (const char* path, int mode), (path, mode), noexcept)
static_assert(sizeof(struct stat) == sizeof(struct stat64));
PLUMB_TRIPWIRE_STAT(stat, __xstat, 0)
PLUMB_TRIPWIRE_STAT(stat64, __xstat64, 0)
PLUMB_TRIPWIRE_STAT(lstat, __lxstat, AT_SYMLINK_NOFOLLOW)
PLUMB_TRIPWIRE_STAT(lstat64, __lxstat64, AT_SYMLINK_NOFOLLOW)
PLUMB_TRIPWIRE(int, statx,
               (int directory, const char* path, int flags, unsigned mask, struct statx* result),
               (directory, path, flags, mask, result), noexcept)
PLUMB_TRIPWIRE(int, mkdir, (const char* path, mode_t mode), (path, mode), noexcept)
PLUMB_TRIPWIRE(int, unlink, (const char* path), (path), noexcept)

// The environment and the allocator.
PLUMB_TRIPWIRE(char*, getenv, (const char* name), (name), noexcept)
PLUMB_TRIPWIRE(char*, secure_getenv, (const char* name), (name), noexcept)
// A storage engine counts its memory by this. A neighbour on the heap can make a block some bytes
// larger, which must not change what the engine does: whole KiB do not show it.
extern "C" size_t malloc_usable_size(void* block) noexcept {
  static auto* const next = next_of<size_t(void*)>("malloc_usable_size");
  const CallerScope caller(__builtin_return_address(0));
  if (plumbline::sim::on_simulated_worker()) return next(block) / 1024 * 1024;
  check("malloc_usable_size");
  return next(block);
}

// open() and its kin take a mode only when they create.
#define PLUMB_TRIPWIRE_OPEN(NAME, PARAMETERS, ARGUMENTS, TYPE) \
  extern "C" int NAME PARAMETERS {                             \
    const CallerScope caller(__builtin_return_address(0));     \
    check(#NAME);                                              \
    va_list rest;                                              \
    va_start(rest, flags);                                     \
    const mode_t mode = va_arg(rest, mode_t);                  \
    va_end(rest);                                              \
    static auto* const next = next_of<TYPE>(#NAME);            \
    return next ARGUMENTS;                                     \
  }

PLUMB_TRIPWIRE_OPEN(open, (const char* path, int flags, ...), (path, flags, mode),
                    int(const char*, int, ...))
PLUMB_TRIPWIRE_OPEN(open64, (const char* path, int flags, ...), (path, flags, mode),
                    int(const char*, int, ...))
PLUMB_TRIPWIRE_OPEN(openat, (int directory, const char* path, int flags, ...),
                    (directory, path, flags, mode), int(int, const char*, int, ...))
PLUMB_TRIPWIRE_OPEN(openat64, (int directory, const char* path, int flags, ...),
                    (directory, path, flags, mode), int(int, const char*, int, ...))

#endif  // PLUMBLINE_SANITIZED
