// For LD_PRELOAD: the program's wall clock is a year ahead. With CLOCK_AHEAD_WHILE, that is so only
// while the file of that name exists.

#include <dlfcn.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <ctime>

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  constexpr std::time_t kYearSeconds = 31'536'000;
  using Function = int(clockid_t, timespec*);
  static auto* const real = reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, "clock_gettime"));
  const int result = real(clock, time);
  if (result != 0 || clock != CLOCK_REALTIME) return result;
  const int error = errno;
  const char* const file = std::getenv("CLOCK_AHEAD_WHILE");
  if (file == nullptr || ::access(file, F_OK) == 0) time->tv_sec += kYearSeconds;
  errno = error;
  return result;
}
