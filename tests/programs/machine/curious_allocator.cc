// An allocator that asks the machine for things now and then, as jemalloc does since 5.3.1. The
// next allocator of the process does the work.

#include <dlfcn.h>
#include <sched.h>
#include <sys/random.h>
#include <time.h>

#include <chrono>
#include <cstddef>

extern "C" void* malloc(std::size_t size) noexcept {
  constexpr unsigned kAsksEvery = 1'000;
  static auto* const next = reinterpret_cast<void* (*)(std::size_t)>(::dlsym(RTLD_NEXT, "malloc"));
  [[gnu::tls_model("initial-exec")]] static thread_local unsigned calls = 0;
  if (++calls % kAsksEvery == 0) {
    timespec time{};
    ::clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
    static_cast<void>(::getrandom(&time, sizeof time, 0) + ::sched_getcpu());
    static_cast<void>(std::chrono::steady_clock::now());  // through the C++ library
  }
  void* volatile const block = next(size);  // no tail call, so this function stays on the stack
  return block;
}
