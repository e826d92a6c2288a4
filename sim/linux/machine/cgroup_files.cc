// The files of /sys/fs/cgroup in a container, which is the root of its own tree of version 2.

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {

// A file without text here has it from text_of_cgroup_file().
const std::map<std::string, std::string>& cgroup_files() {
  static const std::map<std::string, std::string> files = {
      {"cgroup.controllers", "cpuset cpu io memory pids"},
      {"cgroup.type", "domain"},
      {"cpu.max", "max 100000"},
      {"cpu.stat",
       "usage_usec 0\nuser_usec 0\nsystem_usec 0\nnr_periods 0\nnr_throttled 0\nthrottled_usec 0"},
      {"cpu.weight", "100"},
      {"cpuset.cpus.effective", Affinity{}.list()},
      {"cpuset.mems.effective", "0"},
      {"memory.current", ""},
      {"memory.events", "low 0\nhigh 0\nmax 0\noom 0\noom_kill 0"},
      {"memory.high", "max"},
      {"memory.low", "0"},
      {"memory.max", ""},
      {"memory.min", "0"},
      {"memory.stat", ""},
      {"memory.swap.current", "0"},
      {"memory.swap.max", "0"},
      {"pids.current", ""},
      {"pids.max", "max"}};
  return files;
}

bool is_in_cgroups(const Program& program, const std::string& path) {
  return program.host != nullptr && program.host->is_container() &&
         (path + "/").starts_with(kCgroupFolder);
}

std::optional<std::string> text_of_cgroup_file(const Program& program, const std::string& path) {
  if (!is_in_cgroups(program, path)) return std::nullopt;
  const std::string name = path.substr(path.rfind('/') + 1);
  if (!cgroup_files().contains(name)) return std::nullopt;
  const std::int64_t limit = program.host->layout().container->memory_bytes;
  const auto used = [&] {
    return std::min<Word>(program.memory.total(program), limit == 0 ? kMemoryBytes : limit);
  };
  if (name == "memory.max") return limit == 0 ? "max\n" : fmt::format("{}\n", limit);
  if (name == "memory.current") return fmt::format("{}\n", used());
  if (name == "memory.stat")
    return fmt::format("anon {}\nfile 0\ninactive_file 0\nactive_file 0\n", used());
  if (name == "pids.current") return fmt::format("{}\n", program.threads.size());
  return cgroup_files().at(name) + "\n";
}

}  // namespace plumbline::supervisor
