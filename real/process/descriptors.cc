#include "real/process/descriptors.h"

#include <sys/resource.h>

#include <algorithm>

namespace plumbline::process {
namespace {

// For the log, snapshots and connections to peers, with plenty to spare.
constexpr std::uint64_t kOwnDescriptors = 256;

}  // namespace

std::uint64_t descriptors_for_clients() {
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  ::getrlimit(RLIMIT_NOFILE, &files);
  const std::uint64_t all = files.rlim_cur;
  return std::max<std::uint64_t>(all - std::min(kOwnDescriptors, all / 2), 1);
}

}  // namespace plumbline::process
