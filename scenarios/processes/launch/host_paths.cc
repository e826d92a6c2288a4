#include "scenarios/processes/launch/host_paths.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

namespace plumbline::harness {

Handle open_on_host(const std::string& root, const std::string& path, int flags) {
  const Handle top(::open((root + "/").c_str(), O_PATH | O_CLOEXEC));
  open_how how{
      .flags = static_cast<unsigned>(flags | O_CLOEXEC), .mode = 0, .resolve = RESOLVE_IN_ROOT};
  long found = -1;
  do {
    found = ::syscall(SYS_openat2, top.get(), path.c_str(), &how, sizeof how);
  } while (found < 0 && errno == EAGAIN);  // after any rename on the machine
  // Linux before 5.6 has only hosts with the root of the machine.
  if (found < 0 && errno == ENOSYS) found = ::open((root + path).c_str(), flags | O_CLOEXEC);
  return Handle(static_cast<int>(found));
}

}  // namespace plumbline::harness
