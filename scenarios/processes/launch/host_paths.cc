#include "scenarios/processes/launch/host_paths.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

namespace plumbline::harness {

Descriptor open_on_host(const std::string& root, const std::string& path, int flags) {
  const Descriptor top = open_path(root + "/");
  open_how how{
      .flags = static_cast<unsigned>(flags | O_CLOEXEC), .mode = 0, .resolve = RESOLVE_IN_ROOT};
  long found = -1;
  do {
    found = ::syscall(SYS_openat2, top.get(), path.c_str(), &how, sizeof how);
  } while (found < 0 && errno == EAGAIN);  // after any rename on the machine
  // Linux before 5.6 has only hosts with the root of the machine.
  if (found < 0 && errno == ENOSYS) found = ::open((root + path).c_str(), flags | O_CLOEXEC);
  return Descriptor(static_cast<int>(found));
}

}  // namespace plumbline::harness
