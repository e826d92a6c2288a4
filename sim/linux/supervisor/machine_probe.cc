#include "sim/linux/supervisor/machine_probe.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sys/auxv.h>
#include <sys/utsname.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <utility>

#include "nodes/base/hash.h"
#include "sim/linux/inputs/mounts.h"
#include "sim/linux/inputs/whole_file.h"

#ifdef PLUMBLINE_TRACING
#include <asm/prctl.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstddef>
#endif

namespace plumbline::supervisor {
namespace {

#ifdef PLUMBLINE_TRACING
// If no child can start, nothing is known to be missing. The start of the program reports that.
bool works_in_child(bool (*trial)()) {
  const pid_t child = ::fork();
  if (child == 0) ::syscall(SYS_exit_group, trial() ? 0 : 1);
  int status = 0;
  if (child > 0) TEMP_FAILURE_RETRY(::waitpid(child, &status, 0));
  return status == 0;
}

bool can_trace() {
  return ::process_vm_readv(::getpid(), nullptr, 0, nullptr, 0, 0) == 0 &&
         ::prctl(PR_GET_SECCOMP) >= 0 && ::ptrace(PTRACE_TRACEME, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_TSC, PR_TSC_SIGSEGV) == 0;
}

bool can_fix_addresses() {
  const int before = ::personality(0xffff'ffff);
  return ::personality(before | ADDR_NO_RANDOMIZE) >= 0 && ::personality(before) >= 0;
}

bool can_set_breakpoints() {
  const pid_t child = ::fork();
  if (child == 0) {
    if (::ptrace(PTRACE_TRACEME, 0, 0, 0) == 0) ::raise(SIGSTOP);
    ::syscall(SYS_exit_group, 0);
  }
  int status = 0;
  if (child < 0 || TEMP_FAILURE_RETRY(::waitpid(child, &status, 0)) < 0 || !WIFSTOPPED(status))
    return false;
  const auto set = [child](std::size_t number, std::size_t value) {
    const std::size_t offset = offsetof(user, u_debugreg) + number * sizeof value;
    return ::ptrace(PTRACE_POKEUSER, child, offset, value) == 0;
  };
  const bool works = set(0, 1 << 20) && set(7, 1);
  ::kill(child, SIGKILL);
  TEMP_FAILURE_RETRY(::waitpid(child, &status, 0));
  return works;
}

bool can_trap_cpuid() { return ::syscall(SYS_arch_prctl, ARCH_SET_CPUID, 0) == 0; }

std::vector<MachineNeed> try_needs() {
  const std::vector<std::string>& missing = fixed_processor().missing_features();
  return {{"ptrace and seccomp",
           "start the container with --cap-add SYS_PTRACE --security-opt seccomp=unconfined, set "
           "kernel.yama.ptrace_scope to 0 or 1, or use a node with --lockstep",
           works_in_child(can_trace), true},
          {"fixed addresses (personality with ADDR_NO_RANDOMIZE)", kRemedyForAddresses,
           has_fixed_addresses()},
          {fmt::format("a processor with {}", missing.empty()
                                                  ? "x86-64-v3 and AES"
                                                  : fmt::to_string(fmt::join(missing, ", "))),
           "use one with x86-64-v3, AES and XSAVEC", missing.empty(), false, "sim --bin",
           /*is_for_other_machines=*/true}};
}

bool has_cpuid_trap() { return works_in_child(can_trap_cpuid); }
#else
std::vector<MachineNeed> try_needs() {
  return {{"a build for x86-64 with libseccomp", "use a node with --lockstep", false, true}};
}

bool has_cpuid_trap() { return false; }
bool can_fix_addresses() { return false; }
bool can_set_breakpoints() { return false; }
#endif

// Of the first processor.
std::string line_of_cpuinfo(const std::string& name) {
  std::ifstream file("/proc/cpuinfo");
  std::string line;
  while (std::getline(file, line) && !line.starts_with(name)) continue;
  return line;
}

std::uint64_t hash_of_hard_limits() {
  std::uint64_t hash = 0;
  for (const int resource : kEnforcedLimits) {
    rlimit limit{};
    ::getrlimit(resource, &limit);
    hash = combine(hash, std::min(limit.rlim_max, fixed_limits()[resource].rlim_max));
  }
  return hash;
}

inputs::Inputs find_facts() {
  utsname names{};
  ::uname(&names);
  const auto hash_of = [](const auto& value) { return hash_bytes(fmt::to_string(value)); };
  return {{"the kernel", hash_name(names.release)},
          {"the processor", hash_of(line_of_cpuinfo("model name"))},
          {"the processor's support for x86-64-v3, AES and XSAVEC",
           hash_of(fixed_processor().cpuinfo())},
          {"the processor's trap for cpuid in generated code", hash_of(has_cpuid_trap())},
          {"the processor's size of signal frames", hash_of(::getauxval(kAtSignalStackMin))},
          {"the machine's support for fixed addresses", hash_of(has_fixed_addresses())},
          {"the user's hard limit of memory or files (ulimit -H)", hash_of_hard_limits()}};
}

bool is_old_kernel(const std::string& proc) {
  std::istringstream release(inputs::bytes_of_file(proc + "/sys/kernel/osrelease"));
  std::pair<int, int> version;
  char dot = 0;
  return release >> version.first >> dot >> version.second && version < std::pair(5, 12);
}

// A process cannot read the rules of its filter or its profile, so each one counts as an obstacle.
std::vector<std::string> missing_options(const std::string& proc) {
  std::vector<std::string> options;
  if (inputs::bytes_of_file(proc + "/self/status").find("\nSeccomp:\t2") != std::string::npos)
    options.emplace_back("--security-opt seccomp=unconfined");
  // Docker's profile allows a user namespace, and forbids mount. Ubuntu's sysctl applies the
  // profile unprivileged_userns to a process that has created a namespace.
  const std::string profile = inputs::bytes_of_file(proc + "/self/attr/apparmor/current");
  if (profile.find("(enforce)") != std::string::npos && !profile.starts_with("unprivileged_userns"))
    options.emplace_back("--security-opt apparmor=unconfined");
  return options;
}

std::vector<std::string> missing_sysctls(const std::string& proc) {
  constexpr struct {
    const char* name;
    int forbids, allows;
  } kSettings[] = {{"user.max_user_namespaces", 0, 10'000},
                   {"user.max_mnt_namespaces", 0, 10'000},
                   {"user.max_net_namespaces", 0, 10'000},
                   {"user.max_ipc_namespaces", 0, 10'000},
                   {"kernel.unprivileged_userns_clone", 0, 1},
                   {"kernel.apparmor_restrict_unprivileged_userns", 1, 0}};
  std::vector<std::string> values;
  for (const auto& [name, forbids, allows] : kSettings) {
    std::string path = name;
    std::ranges::replace(path, '.', '/');
    if (inputs::bytes_of_file(fmt::format("{}/sys/{}", proc, path)) == fmt::format("{}\n", forbids))
      values.push_back(fmt::format("{}={}", name, allows));
  }
  return values;
}

}  // namespace

const std::vector<MachineNeed>& probe_machine() {
  static const std::vector<MachineNeed> needs = try_needs();
  return needs;
}

std::vector<MachineNeed> probe_options() {
  std::vector<std::string> mounts;
  for (const std::string& folder : temporary_folders())
    std::ranges::copy(inputs::mounts_below(folder), std::back_inserter(mounts));
  return {{"a read-only view of the files", kRemedyForReadOnly, inputs::can_make_files_read_only(),
           false, "sim --lockstep"},
          {"fixed addresses", kRemedyForAddresses, has_fixed_addresses(), false,
           "sim --faults preempt"},
          {"breakpoints of the processor", kRemedyForBreakpoints, can_set_breakpoints(), false,
           "sim --faults preempt"},
          {"temporary folders without mounts",
           fmt::format("a run is refused if it moves files between the old folders there, or "
                       "changes a large old file; unmount {}",
                       fmt::join(mounts, ", ")),
           mounts.empty(), false, "sim --server"}};
}

bool has_fixed_addresses() {
  static const bool has_them = can_fix_addresses();
  return has_them;
}

const std::set<std::string>& temporary_folders() {
  static const std::set<std::string> folders = [] {
    std::set<std::string> found;
    for (const char* name : {"/tmp", "/var/tmp"}) {
      std::error_code missing;
      const std::string folder = std::filesystem::canonical(name, missing);
      const auto has_it = [&](const std::string& outer) { return folder.starts_with(outer + "/"); };
      if (std::filesystem::is_directory(folder, missing) && !has_it("/dev") && !has_it("/run") &&
          std::ranges::none_of(found, has_it))
        found.insert(folder);
    }
    return found;
  }();
  return folders;
}

const FixedProcessor& fixed_processor() {
  static const FixedProcessor processor(line_of_cpuinfo("flags"));
  return processor;
}

const inputs::Inputs& facts_of_machine() {
  static const inputs::Inputs facts = find_facts();
  return facts;
}

std::string remedy_for_settings(const std::string& proc) {
  std::vector<std::string> remedies;
  if (is_old_kernel(proc)) remedies.emplace_back("use Linux 5.12 or later");
  if (const auto options = missing_options(proc); !options.empty())
    remedies.push_back(fmt::format("start the container with {}", fmt::join(options, " ")));
  if (const auto values = missing_sysctls(proc); !values.empty()) {
    remedies.push_back(
        fmt::format("run `sudo sysctl {}` outside of any container", fmt::join(values, " ")));
  }
  return fmt::format("{}", fmt::join(remedies, ", and "));
}

std::string remedy_for_namespaces() {
  const std::string remedy = remedy_for_settings();
  return remedy.empty() ? "allow this user to create user namespaces, and to mount in them"
                        : remedy;
}

}  // namespace plumbline::supervisor
