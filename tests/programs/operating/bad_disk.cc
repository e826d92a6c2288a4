// For LD_PRELOAD: while the working directory has a file `bad-disk`, each sync of data takes 1.1 s
// more, and the volume seems 99 % full. With a file `full-disk`, it seems to have no space.
// Otherwise it seems empty.

#include <dlfcn.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace {

bool is_bad() { return ::access("bad-disk", F_OK) == 0; }

}  // namespace

extern "C" int fdatasync(int file) {
  static auto* const real = reinterpret_cast<int (*)(int)>(::dlsym(RTLD_NEXT, "fdatasync"));
  if (is_bad()) ::usleep(1'100'000);
  return real(file);
}

extern "C" int statvfs(const char* path, struct statvfs* volume) noexcept {
  using Function = int(const char*, struct statvfs*);
  static auto* const real = reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, "statvfs"));
  const int result = real(path, volume);
  if (result == 0) volume->f_bavail = volume->f_blocks / (is_bad() ? 100 : 1);
  return result;
}

extern "C" int fstatvfs(int file, struct statvfs* volume) noexcept {
  using Function = int(int, struct statvfs*);
  static auto* const real = reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, "fstatvfs"));
  const int result = real(file, volume);
  if (result == 0 && ::access("full-disk", F_OK) == 0) volume->f_bavail = 0;
  return result;
}
