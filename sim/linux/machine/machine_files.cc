#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <fstream>
#include <map>
#include <sstream>
#include <string_view>
#include <utility>

#include "nodes/base/hash.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::supervisor {
namespace {

// A process seems to have mapped this much more than it has resident.
constexpr Word kIdleBytes = 64 << 20;

std::string_view state_of(const Program& program, const Thread& thread) {
  if (program.scheduler.is_paused(thread.id)) return "T (stopped)";
  if (thread.waits_for_disk || thread.is_in_vfork) return "D (disk sleep)";
  return program.scheduler.is_waiting(thread.id) ? "S (sleeping)" : "R (running)";
}

// Of the lines "name: value" before the first empty line, returns those that `values` names. An
// empty value stands for the real one.
std::string rewrite_lines(const std::string& path,
                          const std::map<std::string, std::string>& values) {
  std::string text;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line) && !line.empty();) {
    const auto found = values.find(line.substr(0, line.find_first_of("\t:")));
    if (found == values.end()) continue;
    text += found->second.empty() ? line : line.substr(0, line.find(':') + 2) + found->second;
    text += '\n';
  }
  return text;
}

std::string status_text(const Program& program, const Thread& thread) {
  const ThreadId parent = program.family.at(thread.process).parent;
  const Affinity affinity = thread.settings.affinity;
  std::map<std::string, std::string> values = {{"State", std::string(state_of(program, thread))},
                                               {"Tgid", std::to_string(thread.process)},
                                               {"Pid", std::to_string(thread.id)},
                                               {"PPid", std::to_string(parent)},
                                               {"TracerPid", "0"},
                                               {"Cpus_allowed", fmt::format("{:x}", affinity.mask)},
                                               {"Cpus_allowed_list", affinity.list()},
                                               {"Mems_allowed", "1"}};
  const Word resident = program.memory.resident(program, thread.process);
  for (const char* name : {"VmHWM", "VmRSS", "VmData"})
    values[name] = fmt::format("{} kB", resident >> 10);
  values["VmPeak"] = values["VmSize"] = fmt::format("{} kB", (resident + kIdleBytes) >> 10);
  for (const char* name : {"Name", "Umask", "Uid", "Gid", "Groups", "Threads", "SigPnd", "ShdPnd",
                           "SigBlk", "SigIgn", "SigCgt", "CapEff"})
    values[name];
  if (program.host != nullptr) {
    for (const auto& [name, ids] :
         {std::pair("Uid", thread.settings.user), {"Gid", thread.settings.group}})
      values[name] = fmt::format("{0}\t{1}\t{2}\t{1}", ids.real, ids.effective, ids.saved);
    values["CapEff"] = "0000003fffffffff";
    values["Groups"] = fmt::format("{} ", fmt::join(thread.settings.groups, " "));
  }
  return rewrite_lines(fmt::format("/proc/{}/status", thread.tid()), values);
}

// For a Maelstrom node, whose stat passes.
std::optional<FileKey> real_numbers_of(const std::string& path) {
  struct stat file{};
  return ::stat(path.c_str(), &file) == 0 ? std::optional(key_of(file)) : std::nullopt;
}

// The fields have the numbers of proc(5).
std::string stat_text(const Program& program, const Thread& thread) {
  std::vector<std::string> fields = stat_fields_of(thread.tid());
  fields.resize(52, "0");
  const auto set = [&](int field, auto value) { fields[field - 1] = fmt::to_string(value); };
  for (const int counter : {9, 10, 11, 12, 13, 15, 16, 17, 35, 40, 42, 43, 44, 52}) set(counter, 0);
  const Family::Member& process = program.family.at(thread.process);
  set(1, thread.id);
  set(3, state_of(program, thread).front());
  set(4, process.parent);
  set(5, process.group);
  set(6, process.session);
  set(14, program.cpu_time_of(thread.process) / kTick);
  set(18, 20 + thread.settings.nice);
  set(19, thread.settings.nice);
  set(22, (kUptimeAtStart + thread.started) / kTick);
  const Word resident = program.memory.resident(program, thread.process);
  set(23, resident + kIdleBytes);
  set(24, resident / kPageBytes);
  set(25, thread.settings.limits[RLIMIT_RSS].rlim_cur);
  set(28, fields[48 - 1]);  // the kernel's start of the stack depends on its auxiliary vector
  if (thread.id == thread.process) set(38, process.exit_signal);
  set(39, thread.processor());
  set(41, thread.settings.policy);
  return fmt::format("{}\n", fmt::join(fields, " "));
}

}  // namespace

std::string uuid_line(std::uint64_t bits) {
  const std::uint64_t low = mix(bits);
  return fmt::format("{:08x}-{:04x}-4{:03x}-8{:03x}-{:012x}\n", bits >> 32, bits >> 16 & 0xffff,
                     bits & 0xfff, low & 0xfff, low >> 16);
}

std::vector<std::string> stat_fields_of(pid_t thread) {
  std::string text;
  if (!std::getline(std::ifstream(fmt::format("/proc/{}/stat", thread)), text, '\0')) return {};
  // The name may have blanks and parentheses.
  const std::size_t name = text.find('('), rest = text.rfind(')') + 1;
  std::vector<std::string> fields = {std::to_string(thread), text.substr(name, rest - name)};
  std::istringstream words(text.substr(rest));
  for (std::string word; words >> word;) fields.push_back(word);
  return fields;
}

std::optional<std::string> text_of_thread_file(const Program& program, const Thread& thread,
                                               const std::string& name) {
  if (name == "/stat") return stat_text(program, thread);
  if (name == "/status") return status_text(program, thread);
  if (name == "/auxv") return thread.auxiliary_vector;
  if (name == "/limits") return limits_text(thread);
  if (name == "/maps") return maps_text(thread, real_numbers_of);
  if (name == "/coredump_filter") return "00000033\n";
  if (name == "/oom_adj" || name == "/oom_score_adj") return "0\n";
  if (name != "/statm") return std::nullopt;
  const Word pages = program.memory.resident(program, thread.process) / kPageBytes;
  return fmt::format("{0} {1} 0 0 0 {1} 0\n", pages + kIdleBytes / kPageBytes, pages);
}

bool is_unknown_setting(const std::string& path) {
  if (!path.starts_with("/proc/sys/") && !path.starts_with("/sys/")) return false;
  const std::string folder = path.ends_with('/') ? path : path + "/";
  const auto has = [&](const std::string& known) { return (known + "/").starts_with(folder); };
  return !has("/proc/sys/kernel/random/boot_id") && !has("/proc/sys/kernel/random/uuid") &&
         std::ranges::none_of(fixed_kernel_files(), [&](auto& file) { return has(file.first); });
}

std::optional<std::string> text_of_machine_file(const Program& program, const std::string& path) {
  const Nanos ticks = (kUptimeAtStart + program.scheduler.now()) / kTick;
  if (fixed_kernel_files().contains(path)) return fixed_kernel_files().at(path) + "\n";
  if (path == "/proc/sys/kernel/random/boot_id") return uuid_line(mix(program.boot_id));
  if (path == "/proc/cpuinfo") return fixed_processor().cpuinfo();
  if (path == "/proc/uptime") return fmt::format("{}.{:02} 0.00\n", ticks / 100, ticks % 100);
  if (path == "/proc/stat") {
    std::string text = fmt::format("cpu  0 0 0 {} 0 0 0 0 0 0\n", kProcessors * ticks);
    for (unsigned processor = 0; processor < kProcessors; ++processor)
      text += fmt::format("cpu{} 0 0 0 {} 0 0 0 0 0 0\n", processor, ticks);
    return fmt::format("{}ctxt 0\nbtime {}\n", text,
                       (program.wall_offset - kUptimeAtStart) / kSecond);
  }
  if (path != "/proc/meminfo") return std::nullopt;
  return fmt::format(
      "MemTotal: {0} kB\nMemFree: {1} kB\nMemAvailable: {1} kB\nBuffers: 0 kB\nCached: 0 kB\n"
      "SwapTotal: 0 kB\nSwapFree: 0 kB\n",
      kMemoryBytes >> 10, kMemoryBytes >> 11);
}

}  // namespace plumbline::supervisor
