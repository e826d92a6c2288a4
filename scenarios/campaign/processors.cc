#include "scenarios/campaign/processors.h"

#include <sched.h>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <optional>
#include <string>

#include "nodes/base/control_groups.h"

namespace plumbline::scenarios {
namespace {

// Nothing without a limit. Version 2 of control groups has both numbers in one file ("max 100000"),
// version 1 each in its own, with -1 for no limit.
std::optional<double> quota_in(const std::filesystem::path& folder) {
  double quota = 0;
  double period = 0;
  if (std::ifstream file(folder / "cpu.max"); file >> quota >> period) {
    if (quota > 0 && period > 0) return quota / period;
  }
  std::ifstream quota_file(folder / "cpu.cfs_quota_us");
  std::ifstream period_file(folder / "cpu.cfs_period_us");
  if (quota_file >> quota && period_file >> period && quota > 0 && period > 0) {
    return quota / period;
  }
  return std::nullopt;
}

}  // namespace

unsigned within_quota(unsigned processors, const std::filesystem::path& root) {
  double least = processors;
  std::ifstream groups(root / "proc/self/cgroup");
  for (const std::string& folder : parse_control_groups(groups, "cpu")) {
    least = std::min(least, quota_in(root / folder).value_or(least));
  }
  return std::max(1U, static_cast<unsigned>(std::ceil(least)));
}

unsigned usable_processors() {
  cpu_set_t allowed;
  CPU_ZERO(&allowed);
  const bool known = ::sched_getaffinity(0, sizeof(allowed), &allowed) == 0;
  return within_quota(known ? std::max(1U, static_cast<unsigned>(CPU_COUNT(&allowed))) : 1, "/");
}

}  // namespace plumbline::scenarios
