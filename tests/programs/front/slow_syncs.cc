// For LD_PRELOAD: while the working directory has a file `slow-syncs`, each sync of data takes
// 150 ms more.

#include <dlfcn.h>
#include <unistd.h>

extern "C" int fdatasync(int file) {
  static auto* const real = reinterpret_cast<int (*)(int)>(::dlsym(RTLD_NEXT, "fdatasync"));
  if (::access("slow-syncs", F_OK) == 0) ::usleep(150'000);
  return real(file);
}
