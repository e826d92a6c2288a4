#include "real/asio/machine_cores.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <string>

#include "nodes/base/control_groups.h"

namespace plumbline::real {

unsigned usable_cores() {
  cpu_set_t allowed{};
  ::sched_getaffinity(0, sizeof allowed, &allowed);
  std::int64_t cores = CPU_COUNT(&allowed);
  std::ifstream groups("/proc/self/cgroup");
  for (const std::string& folder : parse_control_groups(groups, "cpu")) {
    std::int64_t quota = 0;
    std::int64_t period = 0;
    std::ifstream("/" + folder + "/cpu.max") >> quota >> period;
    std::ifstream("/" + folder + "/cpu.cfs_quota_us") >> quota;
    std::ifstream("/" + folder + "/cpu.cfs_period_us") >> period;
    // Rounded down, because a process that has used up its quota stops, with its event loop.
    if (quota > 0 && period > 0) cores = std::min(cores, quota / period);
  }
  return static_cast<unsigned>(std::max<std::int64_t>(cores, 1));
}

std::optional<Duration> read_idle_time() {
  std::ifstream times("/proc/stat");
  std::string other;
  std::int64_t idle = 0;
  std::int64_t waiting_for_disk = 0;
  if (!(times >> other >> other >> other >> other >> idle >> waiting_for_disk)) return std::nullopt;
  return milliseconds((idle + waiting_for_disk) * 1000 / ::sysconf(_SC_CLK_TCK));
}

}  // namespace plumbline::real
