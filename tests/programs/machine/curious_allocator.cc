// An allocator that asks the machine for things now and then, as jemalloc does since 5.3.1. The
// next allocator of the process does the work.

#include <dlfcn.h>
#include <sched.h>
#include <sys/random.h>
#include <time.h>

#include <chrono>
#include <cstddef>

namespace {

void* allocate(void* (*next)(std::size_t), std::size_t size) {
  constexpr unsigned kAsksEvery = 1'000;
  [[gnu::tls_model("initial-exec")]] static thread_local unsigned calls = 0;
  if (++calls % kAsksEvery == 0) {
    timespec time{};
    ::clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
    static_cast<void>(::getrandom(&time, sizeof time, 0) + ::sched_getcpu());
    static_cast<void>(std::chrono::steady_clock::now());  // through the C++ library
  }
  return next(size);
}

auto* find_next(const char* name) {
  return reinterpret_cast<void* (*)(std::size_t)>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" void* malloc(std::size_t size) noexcept {
  static auto* const next = find_next("malloc");
  return allocate(next, size);
}

// The one of jemalloc does not call malloc.
void* operator new(std::size_t size) {
  static auto* const next = find_next("_Znwm");
  return allocate(next, size);
}
